/**
 * Lossless JSON (RFC 8259) for a user's values. `JSON.parse` rounds numbers, drops duplicate keys silently, and quotes the text
 * in its errors; `JSON.rawJSON` is missing in browsers that are still in use. Pure.
 */
import { isObject } from '@holdfast/api/values';
import type { ApiResponse, Json } from './call.ts';
import { LineError } from './line-error.ts';

/** A number that JavaScript would print differently: above 2^53, `1.0`, `1e3`, `-0`. Only `jsonText` can write it. */
export class ExactNumber {
  readonly digits: string;

  constructor(digits: string) {
    this.digits = digits;
  }
}

export function isJsonObject(value: unknown): value is Json {
  return isObject(value) && !(value instanceof ExactNumber);
}

/** Parses JSON losslessly. Throws LineError, which names the line of the first error and never a value. */
export function parseJson(text: string): unknown {
  const scan = new JsonParser(text);
  const value = scan.value(0);
  scan.take(BLANK);
  scan.need(scan.at === text.length);
  return value;
}

/** The `data` of a response, with every number as it is stored. */
export function exactData({ text, data }: ApiResponse): Json {
  const body = text.startsWith('{') ? parseJson(text) : undefined;
  return isJsonObject(body) && isJsonObject(body['data']) ? body['data'] : data;
}

/** Like `JSON.stringify`, with indentation. */
export function jsonText(value: unknown): string {
  return serialize(value, '\n');
}

/** Serializes a request body as JSON without whitespace. */
export function jsonBody(value: unknown): string {
  return serialize(value, '');
}

/** Whether two values are equal, ignoring the order of fields. */
export function sameJson(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, at) => sameJson(item, b[at]));
  if (!isJsonObject(a) || !isJsonObject(b)) return jsonBody(a) === jsonBody(b);
  const keys = Object.keys(a);
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && sameJson(a[key], b[key]))
  );
}

/** Serializes `value`. `margin` is a line break followed by the current indentation, or empty for compact output. */
function serialize(value: unknown, margin: string): string {
  if (value instanceof ExactNumber) return value.digits;
  const inner = margin && `${margin}  `;
  const joined = (parts: readonly string[]): string =>
    parts.length === 0 ? '' : inner + parts.join(`,${inner}`) + margin;
  if (Array.isArray(value)) return `[${joined(value.map((item) => serialize(item, inner)))}]`;
  if (!isObject(value)) return JSON.stringify(value);
  const fields = Object.entries(value).filter(([, item]) => item !== undefined);
  return `{${joined(fields.map(([key, item]) => `${JSON.stringify(key)}:${margin && ' '}${serialize(item, inner)}`))}}`;
}

const BLANK = /[ \t\n\r]*/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON forbids control characters in strings
const UNESCAPED = /[^"\\\u0000-\u001f]*/y;
const ESCAPE = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD = /true|false|null/y;

/** Hints for common mistakes, by the text at the position of the error. */
const COMMON_MISTAKES = [
  [/(?<=,\s*)[}\]]/y, 'Remove the comma before the closing bracket.'],
  [/\/[/*]|#/y, 'JSON has no comments.'],
  [/['‘’“”„]/y, 'Use straight double quotes.'],
  [/NaN|-?Infinity/y, 'JSON has only finite numbers. Put the value in quotes.'],
  [/\\/y, 'Write a backslash as \\\\.'],
  [/[\r\n]/y, 'Close the quote, or write a line break as \\n.'],
  [/[\s\p{Cf}]/uy, 'It has an invisible character, such as a tab or a no-break space.'],
] as const;

/** Deeper nesting is rejected, because a browser's stack is finite. */
const DEPTH_MAX = 500;

class JsonParser {
  at = 0;
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  /** Consumes and returns what `pattern` matches at the current position, or an empty string. */
  take(pattern: RegExp): string {
    pattern.lastIndex = this.at;
    const found = pattern.exec(this.text)?.[0] ?? '';
    this.at += found.length;
    return found;
  }

  /** Skips whitespace, and consumes the punctuation character `sign` if it comes next. */
  sign(sign: string): boolean {
    this.take(BLANK);
    if (this.text[this.at] !== sign) return false;
    this.at += 1;
    return true;
  }

  /** Throws LineError for the current line unless the condition holds. */
  need(holds: boolean, fault = 'This is not valid JSON'): void {
    if (holds) return;
    const line = this.text
      .trimEnd()
      .slice(0, this.at)
      .split(/\r\n?|\n/).length;
    const [, advice = ''] = COMMON_MISTAKES.find(([pattern]) => this.take(pattern) !== '') ?? [];
    throw new LineError([line], `${fault}: check line ${line}. ${advice}`.trimEnd());
  }

  value(depth: number): unknown {
    this.need(depth < DEPTH_MAX);
    if (this.sign('{')) return this.object(depth);
    if (this.sign('[')) return this.list(']', () => this.value(depth + 1));
    if (this.text[this.at] === '"') return this.string();
    const digits = this.take(NUMBER);
    if (digits !== '') return String(Number(digits)) === digits ? Number(digits) : new ExactNumber(digits);
    const word = this.take(WORD);
    this.need(word !== '');
    return JSON.parse(word);
  }

  object(depth: number): Json {
    const keys = new Set<string>();
    return Object.fromEntries(
      this.list('}', () => {
        const key = this.string();
        this.need(!keys.has(key), 'A key appears twice');
        keys.add(key);
        this.need(this.sign(':'));
        return [key, this.value(depth + 1)] as const;
      }),
    );
  }

  string(): string {
    const start = this.at;
    this.need(this.sign('"'));
    do this.take(UNESCAPED);
    while (this.take(ESCAPE) !== '');
    this.need(this.text[this.at] === '"');
    this.at += 1;
    return JSON.parse(this.text.slice(start, this.at));
  }

  list<T>(end: string, item: () => T): readonly T[] {
    const items: T[] = [];
    if (this.sign(end)) return items;
    do items.push(item());
    while (this.sign(','));
    this.need(this.sign(end));
    return items;
  }
}
