/**
 * Text decoding for configuration, policies, JSON and values from files: UTF-8, or UTF-16 as Windows writes it. A byte-order mark
 * is dropped. Anything else is rejected, because storing it with replacement characters would be irreversible.
 */

declare const TextDecoder: new (
  label: string,
  options?: { readonly fatal?: boolean; readonly ignoreBOM?: boolean },
) => { decode(bytes: Uint8Array): string };

/** Thrown for bytes that are not valid text. It gives the position of the first invalid byte, and never the content. */
export class NotText extends Error {
  override readonly name = 'NotText';
  /** The line number, starting at 1. The column counts UTF-16 units. */
  readonly line: number;
  readonly column: number;
  constructor(line: number, column: number) {
    super(`not UTF-8 text: the first invalid byte is at line ${line}, column ${column}`);
    this.line = line;
    this.column = column;
  }
}

const BOM = '\uFEFF';

/** Decodes `bytes`. Throws NotText. */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  try {
    // The decoder strips the byte-order mark itself.
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw encoding === 'utf-8' ? firstWrongByte(bytes) : new NotText(1, 1);
  }
}

/** A position in a text: the number of line breaks so far, and of characters after the last one. */
export type TextPosition = { readonly lines: number; readonly characters: number };

export const TEXT_START: TextPosition = { lines: 0, characters: 0 };

/** Returns the position after `part`, which starts at `before`. */
export function positionAfter(before: TextPosition, part: string): TextPosition {
  let { lines } = before;
  let lineEnd = -1;
  for (let next = part.indexOf('\n'); next >= 0; next = part.indexOf('\n', next + 1)) {
    lines += 1;
    lineEnd = next;
  }
  return { lines, characters: (lineEnd < 0 ? before.characters : 0) + part.length - lineEnd - 1 };
}

/** The chunk size for a long text. */
const PART_BYTES: number = 64 * 1024;

/** Decodes `bytes` in chunks, for callers that must yield in between. Throws NotText at the first invalid chunk. */
export function* decodeTextChunks(bytes: Uint8Array): Generator<string, undefined, undefined> {
  const encoding = encodingOf(bytes);
  // Searching again from the first byte would take as long as decoding all chunks.
  let before = TEXT_START;
  for (let at = 0; at < bytes.length;) {
    const end = characterStart(bytes, at + PART_BYTES, encoding);
    const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: at > 0 });
    let part: string;
    try {
      part = decoder.decode(bytes.subarray(at, end));
    } catch {
      if (encoding !== 'utf-8') throw new NotText(1, 1);
      const { line, column } = firstWrongByte(bytes.subarray(at, end));
      throw new NotText(before.lines + line, (line === 1 ? before.characters : 0) + column);
    }
    yield part;
    if (end === bytes.length) return;
    before = positionAfter(before, part);
    at = end;
  }
}

/** Strips the byte-order mark from text that was decoded elsewhere. */
export function withoutBom(text: string): string {
  return text.startsWith(BOM) ? text.slice(BOM.length) : text;
}

/** Users paste nothing longer, and cleaning it would be slow. A longer text is only trimmed. */
const PASTED_CHARACTERS_MAX = 128 * 1024;

const OPENING = '"\'`\u201c\u201d\u201e\u2018\u2019\u00ab';
const CLOSING = '"\'`\u201c\u201d\u2018\u2019\u00bb';

/**
 * Cleans a pasted token, key share or code: removes the line breaks, spaces and quotes that terminals, mail and JSON files put
 * around it, and the line breaks that they insert. Only for values that never contain these characters; a password may.
 */
export function pastedText(text: string): string {
  if (text.length > PASTED_CHARACTERS_MAX) return text.trim();
  const lines = text.split(/[\r\n]+/).map((line) => line.trim());
  const line = lines.join('').trim();
  // A line of a JSON file ends with a comma.
  const end = line.endsWith(',') ? -2 : -1;
  const quoted = line.length > 1 && OPENING.includes(line[0] ?? '') && CLOSING.includes(line.at(end) ?? '');
  const bare = quoted ? line.slice(1, end).trim() : line;
  // Mail programs turn the line breaks in a long JWT into spaces.
  return bare.startsWith('eyJ') ? bare.replace(/\s/g, '') : bare;
}

/** A regular expression for this would take quadratic time on a long run of slashes that is not at the end. */
export function withoutTrailingSlashes(path: string): string {
  let end = path.length;
  while (path[end - 1] === '/') end -= 1;
  return path.slice(0, end);
}

/** Removes the slashes at both ends. */
export function trimSlashes(path: string): string {
  return withoutTrailingSlashes(path).replace(/^\/+/, '');
}

function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first === 0 && isUtf16WithoutBom(bytes, 1)) return 'utf-16be';
  return second === 0 && isUtf16WithoutBom(bytes, 0) ? 'utf-16le' : 'utf-8';
}

/** The number of bytes inspected to detect UTF-16 without a byte-order mark. */
const SNIFF_BYTES = 64;

/**
 * Whether this is UTF-16 without a byte-order mark, with the low bytes of its units at `low` (0 even, 1 odd): it begins with
 * ASCII characters, and continues with printable characters of any script.
 */
function isUtf16WithoutBom(bytes: Uint8Array, low: 0 | 1): boolean {
  if (bytes.length < 4 || bytes.length % 2 !== 0) return false;
  for (let at = 0; at < Math.min(bytes.length, SNIFF_BYTES); at += 2) {
    const unit = (bytes[at + low] ?? 0) + 256 * (bytes[at + 1 - low] ?? 0);
    if (!isPlain(unit) && (at < PLAIN_BYTES || unit < FIRST_BEYOND_ASCII)) return false;
  }
  return true;
}

/** The number of leading bytes that must be ASCII characters and zeros, as in a JSON document. Fewer would be ambiguous. */
const PLAIN_BYTES = 6;
/** The code points between ASCII and this one are control characters. */
const FIRST_BEYOND_ASCII = 0xa0;

function isPlain(byte: number): boolean {
  return (byte >= 0x20 && byte < 0x7f) || byte === 0x09 || byte === 0x0a || byte === 0x0d;
}

/** The number of bytes decoded at a time while searching for the first invalid one. */
const SEARCHED_BYTES = 4096;

function firstWrongByte(bytes: Uint8Array): NotText {
  const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  const lenient = new TextDecoder('utf-8', { ignoreBOM: true });
  const isText = (from: number, to: number): boolean => {
    try {
      strict.decode(bytes.subarray(from, to));
      return true;
    } catch {
      return false;
    }
  };
  let from = 0;
  let to = characterStart(bytes, SEARCHED_BYTES, 'utf-8');
  while (to < bytes.length && isText(from, to)) {
    from = to;
    to = characterStart(bytes, from + SEARCHED_BYTES, 'utf-8');
  }
  // First the lines that end in this chunk, then the one that continues after it.
  for (;;) {
    const found = bytes.indexOf(LINE_END, from);
    if (found < 0 || found >= to || !isText(from, found + 1)) break;
    from = found + 1;
  }
  const start = from === 0 ? 0 : bytes.lastIndexOf(LINE_END, from - 1) + 1;
  let line = 1;
  for (let at = 0; at < start; at++) if (bytes[at] === LINE_END) line += 1;
  return new NotText(line, lenient.decode(bytes.subarray(start, to)).indexOf('\uFFFD') + 1);
}

const LINE_END = 0x0a;

/** Returns the offset at which the character containing byte `at` begins. */
function characterStart(bytes: Uint8Array, at: number, encoding: ReturnType<typeof encodingOf>): number {
  if (at >= bytes.length) return bytes.length;
  if (encoding !== 'utf-8') {
    const high = bytes[encoding === 'utf-16be' ? at - 2 : at - 1] ?? 0;
    return (high & 0xfc) === 0xd8 ? at - 2 : at;
  }
  let start = at;
  while (start > at - 3 && ((bytes[start] ?? 0) & 0xc0) === 0x80) start -= 1;
  return start;
}
