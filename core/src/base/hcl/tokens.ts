/** Splits HCL 1 source into tokens. */
import { HclError, type HclPosition } from './ast.ts';

export type Token =
  | { readonly kind: 'identifier' | 'string'; readonly text: string; readonly position: HclPosition }
  | {
      readonly kind: 'number';
      readonly text: string;
      readonly number: number;
      readonly position: HclPosition;
    }
  | { readonly kind: '{' | '}' | '[' | ']' | '=' | ',' | 'end'; readonly position: HclPosition };

const IDENTIFIER = /[\p{L}_][\p{L}\p{Nd}_.-]*/uy;
const NUMBER = /-?(?:0[xX][0-9a-fA-F]+|\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)/y;
const WORD_CHARACTER = /[\p{L}\p{Nd}_.]/uy;
const HEREDOC = /<<(-?)([\p{L}\p{Nd}_]+)[^\S\n]*\n/uy;

const SIMPLE: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '\\': '\\',
  '"': '"',
  "'": "'",
};

const CODED = /\\(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-7]{3}))/y;

/**
 * Go's escapes in quoted strings, which HCL 1 uses. The text of the escape that begins at `at` (a backslash) and its length in the
 * source; undefined when unknown.
 */
function unescapeGo(
  source: string,
  at: number,
): { readonly text: string; readonly length: number } | undefined {
  const simple = SIMPLE[source[at + 1] ?? ''];
  if (simple !== undefined) return { text: simple, length: 2 };
  CODED.lastIndex = at;
  const found = CODED.exec(source);
  if (found === null) return undefined;
  const code =
    found[4] === undefined
      ? Number.parseInt(found[1] ?? found[2] ?? found[3] ?? '', 16)
      : Number.parseInt(found[4], 8);
  // A code point beyond Unicode, or a lone surrogate, is not a character.
  if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return undefined;
  return { text: String.fromCodePoint(code), length: found[0].length };
}

export class Tokens {
  readonly #source: string;
  #at = 0;
  #line = 1;
  #lineStart = 0;

  constructor(source: string) {
    this.#source = source;
  }

  /** Returns the next token, and `end` repeatedly after the last. Throws HclError. */
  next(): Token {
    this.#skip();
    const source = this.#source;
    const position = this.#position();
    const char = source[this.#at];
    switch (char) {
      case undefined:
        return { kind: 'end', position };
      case '{':
      case '}':
      case '[':
      case ']':
      case '=':
      case ',':
        this.#at += 1;
        return { kind: char, position };
      case '"':
        return { kind: 'string', text: this.#quoted(position), position };
      case '<':
        return { kind: 'string', text: this.#heredoc(position), position };
    }
    const word = match(IDENTIFIER, source, this.#at);
    if (word !== undefined) {
      this.#at += word.length;
      return { kind: 'identifier', text: word, position };
    }
    return this.#number(position);
  }

  #position(): HclPosition {
    return { line: this.#line, column: this.#at - this.#lineStart + 1 };
  }

  #newline(): void {
    this.#line += 1;
    this.#lineStart = this.#at;
  }

  /** Skips white space and comments. */
  #skip(): void {
    const source = this.#source;
    for (;;) {
      const char = source[this.#at];
      if (char === '\n') {
        this.#at += 1;
        this.#newline();
      } else if (char === ' ' || char === '\t' || char === '\r') {
        this.#at += 1;
      } else if (char === '#' || (char === '/' && source[this.#at + 1] === '/')) {
        const end = source.indexOf('\n', this.#at);
        this.#at = end < 0 ? source.length : end;
      } else if (char === '/' && source[this.#at + 1] === '*') {
        this.#blockComment();
      } else {
        return;
      }
    }
  }

  #blockComment(): void {
    const position = this.#position();
    const end = this.#source.indexOf('*/', this.#at + 2);
    if (end < 0) throw new HclError('comment is not closed', position);
    while (this.#at < end) {
      this.#at += 1;
      if (this.#source[this.#at - 1] === '\n') this.#newline();
    }
    this.#at = end + 2;
  }

  /** A quoted string. `${…}` is kept as written and may hold quotes and line breaks. */
  #quoted(position: HclPosition): string {
    const source = this.#source;
    this.#at += 1;
    let text = '';
    let plainFrom = this.#at;
    let braces = 0;
    for (;;) {
      const char = source[this.#at];
      if (char === undefined) throw new HclError('string is not closed', position);
      if (braces > 0) {
        if (char === '{') braces += 1;
        else if (char === '}') braces -= 1;
        this.#at += 1;
        if (char === '\n') this.#newline();
      } else if (char === '"') {
        text += source.slice(plainFrom, this.#at);
        this.#at += 1;
        return text;
      } else if (char === '\n') {
        throw new HclError('string is not closed before the end of the line', position);
      } else if (char === '$' && source[this.#at + 1] === '{') {
        braces = 1;
        this.#at += 2;
      } else if (char === '\\') {
        text += source.slice(plainFrom, this.#at);
        const found = unescapeGo(source, this.#at);
        if (found === undefined) throw new HclError('unknown escape in string', this.#position());
        text += found.text;
        this.#at += found.length;
        plainFrom = this.#at;
      } else {
        this.#at += 1;
      }
    }
  }

  /**
   * Reads a heredoc: `<<EOF` up to a line that holds only the marker. White space after either marker is ignored. With `<<-` the
   * indentation of the closing marker is removed from every line, if every line has it.
   */
  #heredoc(position: HclPosition): string {
    HEREDOC.lastIndex = this.#at;
    const opening = HEREDOC.exec(this.#source);
    if (opening === null)
      throw new HclError('expected a heredoc such as <<EOF, with nothing after it on its line', position);
    const [whole, indented, marker] = opening;
    this.#at += whole.length;
    this.#newline();
    const lines: string[] = [];
    while (this.#at < this.#source.length) {
      const end = this.#source.indexOf('\n', this.#at);
      const line = this.#source.slice(this.#at, end < 0 ? undefined : end);
      const bare = line.trimEnd();
      if (bare.trimStart() === marker) {
        this.#at += line.length;
        return joinHeredoc(lines, indented === '-' ? bare.slice(0, bare.length - marker.length) : '');
      }
      lines.push(line.replace(/\r$/, ''));
      if (end < 0) break;
      this.#at = end + 1;
      this.#newline();
    }
    throw new HclError(`heredoc is not closed by ${marker}`, position);
  }

  #number(position: HclPosition): Token {
    const text = match(NUMBER, this.#source, this.#at);
    if (text === undefined) {
      const char = String.fromCodePoint(this.#source.codePointAt(this.#at) ?? 0);
      throw new HclError(`unexpected character ${JSON.stringify(char)}`, position);
    }
    if (match(WORD_CHARACTER, this.#source, this.#at + text.length) !== undefined) {
      throw new HclError('malformed number', position);
    }
    const number = numberOf(text);
    if (!Number.isFinite(number)) throw new HclError('number is out of range', position);
    this.#at += text.length;
    return { kind: 'number', text, number, position };
  }
}

function match(pattern: RegExp, source: string, at: number): string | undefined {
  pattern.lastIndex = at;
  return pattern.exec(source)?.[0];
}

function joinHeredoc(lines: readonly string[], indent: string): string {
  const strip = indent !== '' && lines.every((line) => line.startsWith(indent));
  return lines.map((line) => `${strip ? line.slice(indent.length) : line}\n`).join('');
}

/** Decimal, hexadecimal (0x), octal (leading zero) or float; NaN for an octal number with 8 or 9. */
function numberOf(text: string): number {
  const negative = text.startsWith('-');
  const digits = negative ? text.slice(1) : text;
  const octal = /^0\d+$/.test(digits);
  const magnitude = octal ? Number(`0o${digits.slice(1)}`) : Number(digits);
  return negative ? -magnitude : magnitude;
}
