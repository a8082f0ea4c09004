/**
 * Formats an HCL 1 file as Vault's `policy fmt` does: every block on several lines, two spaces per level, and the equals signs
 * and comments of neighbouring attributes aligned. Comments stay with their entries, and quoted text and here-documents are never
 * changed.
 */
import { firstInvisible } from '@holdfast/api/invisible';

/** Brackets or quotes do not match. */
export class HclSyntaxError extends Error {}

type Token = {
  readonly kind: 'comment' | 'value' | 'mark' | 'end';
  readonly text: string;
  /** Lines on which it begins and ends, from 1. */
  readonly line: number;
  readonly lastLine: number;
};

/** `lead`: the comments on the lines directly above; `tail`: the comment at the end of the line. */
type Entry = {
  readonly lead: readonly string[];
  readonly head: string;
  readonly assigned: boolean;
  readonly body: string;
  readonly tail: string;
  readonly line: number;
  readonly lastLine: number;
};

/** Marks lines that must not be re-indented: those of here-documents and of multi-line comments. A private-use character. */
const KEEP = '\uE000';

const SPACE = /[\s,]*/y;
const TOKEN =
  /(?<comment>(?:#|\/\/)[^\n]*|\/\*[\s\S]*?\*\/)|(?<value>"(?:[^"\\\n]|\\.)*"|[^\s,"#={}[\]]+)|(?<mark>[={}[\]])/y;
const HERE_DOCUMENT = /<<-?([A-Za-z_]\w*)[^\S\n]*\n/y;

/** Returns the formatted source. Throws HclSyntaxError. */
export function formatHcl(source: string): string {
  const reader = new Reader(tokensOf(source));
  const entries = reader.entries('end');
  return `${formatEntries(entries, 'file').join('\n')}\n`.replaceAll(`\n${KEEP}`, '\n');
}

function tokensOf(source: string): readonly Token[] {
  const tokens: Token[] = [];
  let line = 1;
  let at = 0;
  const match = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at;
    return pattern.exec(source);
  };
  const add = (kind: Token['kind'], text: string): void => {
    const first = line;
    line += text.split('\n').length - 1;
    at += text.length;
    const kept = text.replaceAll('\r', '').trimEnd().replaceAll('\n', `\n${KEEP}`);
    tokens.push({ kind, text: kept, line: first, lastLine: line });
  };
  for (;;) {
    const space = match(SPACE)?.[0] ?? '';
    line += space.split('\n').length - 1;
    at += space.length;
    if (at === source.length) break;
    const marker = match(HERE_DOCUMENT);
    if (marker !== null) {
      const end = new RegExp(`^[^\\S\\n]*${marker[1]}[^\\S\\n]*$`, 'm').exec(
        source.slice(at + marker[0].length),
      );
      if (end === null) throw new HclSyntaxError('heredoc not terminated');
      add('value', source.slice(at, at + marker[0].length + end.index + end[0].length));
      continue;
    }
    const found = match(TOKEN);
    if (found === null) throw new HclSyntaxError(`At ${line}:1: literal not terminated`);
    const { comment, value } = found.groups ?? {};
    add(comment !== undefined ? 'comment' : value !== undefined ? 'value' : 'mark', found[0]);
  }
  tokens.push({ kind: 'end', text: 'end', line: line + 1, lastLine: line + 1 });
  return tokens;
}

class Reader {
  readonly #tokens: readonly Token[];
  #at = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  get #next(): Token {
    // The last token is never consumed.
    return this.#tokens[this.#at] as Token;
  }

  #take(): Token {
    const token = this.#next;
    if (token.kind === 'end') throw new HclSyntaxError('object expected closing RBRACE got: EOF');
    this.#at += 1;
    return token;
  }

  /** Parses entries up to the closing token, and consumes that. */
  entries(close: '}' | ']' | 'end'): readonly Entry[] {
    const found: Entry[] = [];
    let lead: Token[] = [];
    const flushLeadComments = (): void => {
      for (const one of lead) {
        const { line, lastLine } = one;
        found.push({ lead: [], head: '', assigned: false, body: one.text, tail: '', line, lastLine });
      }
      lead = [];
    };
    for (;;) {
      const next = this.#next;
      const last = lead.at(-1);
      if (last !== undefined && next.line > last.lastLine + 1) flushLeadComments();
      if (next.kind === 'comment') lead.push(this.#take());
      else if (next.text === close && next.kind !== 'value') {
        flushLeadComments();
        if (next.kind === 'mark') this.#at += 1;
        return found;
      } else {
        found.push(this.#entry(lead, close === ']'));
        lead = [];
      }
    }
  }

  #entry(lead: readonly Token[], inList: boolean): Entry {
    const { line } = this.#next;
    const keys: string[] = [];
    while (!inList && this.#next.kind === 'value') keys.push(this.#take().text);
    const assigned = this.#next.text === '=' && this.#next.kind === 'mark';
    if (assigned) this.#take();
    // Anything that is not HCL, such as JSON, is left unchanged.
    const isValid = inList || (assigned ? keys.length === 1 : keys.length > 0 && this.#next.text === '{');
    if (!isValid) {
      const invisible = firstInvisible(keys.join(''));
      const found = invisible === undefined ? '' : ` (invisible character ${invisible})`;
      throw new HclSyntaxError(`At ${line}:1: expected a name, then "=" or a block${found}`);
    }
    const body = this.#value();
    const { lastLine } = this.#tokens[this.#at - 1] as Token;
    const behind = this.#next.kind === 'comment' && this.#next.line === lastLine;
    const tail = behind ? this.#take().text : '';
    return { lead: lead.map(({ text }) => text), head: keys.join(' '), assigned, body, tail, line, lastLine };
  }

  #value(): string {
    const token = this.#take();
    if (token.kind === 'value') return token.text;
    if (token.text === '{') {
      const entries = this.entries('}');
      return entries.length === 0 ? '{}' : `{\n${indented(formatEntries(entries, 'block'))}\n}`;
    }
    if (token.text !== '[') throw new HclSyntaxError(`At ${token.line}:1: unexpected "${token.text}"`);
    const items = this.entries(']');
    const oneLine = items.every(
      ({ line, lead, tail, body }) =>
        line === token.line &&
        lead.length === 0 &&
        tail === '' &&
        !/[\n{[]|^#|^\//.test(body.replace(/^".*"$/, '')),
    );
    if (oneLine) return `[${items.map(({ body }) => body).join(', ')}]`;
    return `[\n${indented(listed(items))}\n]`;
  }
}

/** One item per line. Items with a comment above are set off by empty lines. */
function listed(items: readonly Entry[]): readonly string[] {
  const longest = Math.max(...items.filter((item) => !isComment(item)).map(({ body }) => body.length));
  const lines: string[] = [];
  for (const [i, item] of items.entries()) {
    const { lead, body, tail } = item;
    const apart = lead.length > 0;
    if (apart && i > 0 && lines.at(-1) !== '') lines.push('');
    const comma = isComment(item) ? '' : ',';
    lines.push(...lead, tail === '' ? `${body}${comma}` : `${`${body},`.padEnd(longest + 1)} ${tail}`);
    if (apart && i < items.length - 1) lines.push('');
  }
  return lines;
}

function indented(lines: readonly string[]): string {
  return lines
    .join('\n')
    .split('\n')
    .map((line) => (line === '' || line.startsWith(KEEP) ? line : `  ${line}`))
    .join('\n');
}

function formatEntries(entries: readonly Entry[], place: 'file' | 'block'): readonly string[] {
  const out: string[] = [];
  let group: Entry[] = [];
  const flush = (): void => {
    out.push(...columns(group));
    group = [];
  };
  for (const [i, entry] of entries.entries()) {
    const before = entries[i - 1];
    if (before !== undefined && !belongTogether(before, entry, place)) {
      flush();
      out.push('');
    }
    group.push(entry);
  }
  flush();
  return out;
}

function isComment({ head, body }: Entry): boolean {
  return head === '' && /^(#|\/[/*])/.test(body);
}

/** Whether two neighbours have no empty line between them. */
function belongTogether(one: Entry, other: Entry, place: 'file' | 'block'): boolean {
  if (other.line !== one.lastLine + 1 || other.lead.length > 0) return false;
  if (isComment(one) || isComment(other)) return isComment(one) && isComment(other);
  if (one.body.includes('\n') || other.body.includes('\n')) return false;
  return place === 'block' || (one.body === '{}' && other.body === '{}' && !one.assigned && !other.assigned);
}

/** Aligns the equals signs and comments of neighbouring entries. */
function columns(group: readonly Entry[]): readonly string[] {
  const keys = Math.max(...group.filter(({ assigned }) => assigned).map(({ head }) => head.length));
  const values = Math.max(...group.map(({ body }) => (body.includes('\n') ? 0 : body.length)));
  return group.flatMap(({ lead, head, assigned, body, tail }) => {
    const start = assigned ? `${head.padEnd(keys)} = ` : head === '' ? '' : `${head} `;
    const end = tail === '' ? '' : ` ${tail}`;
    return [...lead, `${start}${end === '' || body.includes('\n') ? body : body.padEnd(values)}${end}`];
  });
}
