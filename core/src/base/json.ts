/**
 * JSON bodies (RFC 8259) of requests, read under limits.
 *
 * One pass over the text counts depth, members and string lengths while it builds, so a hostile body is refused
 * before it costs memory (CVE-2025-6203). Objects have no prototype: `__proto__` is a key like any other.
 *
 * As in Go's decoder, the last of several equal keys counts and what follows the document is not read. The sender
 * surely meant something else, so both are told as warnings.
 *
 * Numbers: JavaScript's doubles, and with `exactNumbers` a number that a double would print in another way
 * (above 2^53, `1.0`, `1e400`) is kept as it was written, as JSON.rawJSON, which JSON.stringify writes back
 * letter by letter. Vault keeps stored numbers in the same way (json.Number).
 */
import { placeWithInvisible } from '@holdfast/api/invisible';
import { NOTHING_PASSED, NotText, passedAfter, textOf, textsOf } from '@holdfast/api/text';
import type { Bytes } from './bytes.ts';
import {
  DOCUMENT_FIELDS_MAX,
  ENTITY_IDS_MAX,
  JSON_DEPTH_MAX,
  JSON_FREE_FORM_CONTAINER_FIELDS_MAX,
  JSON_FREE_FORM_FIELDS_MAX,
  JSON_FREE_FORM_STRING_MAX,
  JSON_KEYS_MAX,
  JSON_STRING_BYTES_MAX,
} from './limits.ts';
import { runSync, type Steps } from './pace.ts';
import { badRequest, Refusal } from './refusal.ts';

export type JsonLimits = {
  readonly depthMax: number;
  /** Most members and elements of the whole document. */
  readonly membersMax: number;
  /** The same of one object or list. */
  readonly membersOfOneMax: number;
  /** Longest string, in UTF-16 units after unescaping. */
  readonly stringMax: number;
  /** `large-integers` keeps only those that a double cannot tell from their neighbours. */
  readonly exactNumbers: boolean | 'large-integers';
  /** The top-level `ENTITY_ID_FIELDS` may list `ENTITY_IDS_MAX` strings, which count towards no other limit. */
  readonly takesEntityIds?: boolean;
};

export const ENTITY_ID_FIELDS: ReadonlySet<string> = new Set(['member_entity_ids', 'entity_ids']);

/** For bodies whose members the endpoint declares. */
export const JSON_BODY_LIMITS: JsonLimits = {
  depthMax: JSON_DEPTH_MAX,
  membersMax: JSON_KEYS_MAX,
  membersOfOneMax: JSON_KEYS_MAX,
  stringMax: JSON_STRING_BYTES_MAX,
  exactNumbers: false,
};

/** For bodies that hold what is the client's own: secret data, and what it has encrypted, in large batches. */
export const JSON_FREE_FORM_LIMITS: JsonLimits = {
  ...JSON_BODY_LIMITS,
  membersMax: JSON_FREE_FORM_FIELDS_MAX,
  membersOfOneMax: JSON_FREE_FORM_CONTAINER_FIELDS_MAX,
  stringMax: JSON_FREE_FORM_STRING_MAX,
  exactNumbers: true,
};

/** For bodies that are kept as they are, and read at once later. */
export const JSON_DOCUMENT_LIMITS: JsonLimits = {
  ...JSON_FREE_FORM_LIMITS,
  membersMax: DOCUMENT_FIELDS_MAX,
  membersOfOneMax: DOCUMENT_FIELDS_MAX,
};

/**
 * The value of a JSON text. Throws Refusal 400 (413 when over a limit). What was read otherwise than its sender may
 * think goes to `warnings`. Neither says what the text held.
 */
export function parseJsonBody(bytes: Bytes, limits: JsonLimits, warnings: string[] = []): unknown {
  return runSync(readJsonBody(bytes, limits, warnings));
}

/** The same for bodies of any size. */
export function* readJsonBody(bytes: Bytes, limits: JsonLimits, warnings: string[] = []): Steps<unknown> {
  try {
    const reader = new Reader(textsOf(bytes), limits);
    const value = yield* reader.document();
    warnings.push(...reader.warnings());
    return value;
  } catch (error) {
    throw error instanceof NotText ? notText(error) : error;
  }
}

/** The first letters of a body: some ten thousand. Throws as `bodyText`. */
export function bodyPrefix(bytes: Bytes): string {
  try {
    const [begin = ''] = textsOf(bytes);
    return begin;
  } catch (error) {
    throw error instanceof NotText ? notText(error) : error;
  }
}

/** The text of a body. Throws Refusal 400 that names the first byte that is none. */
export function bodyText(bytes: Bytes): string {
  try {
    return textOf(bytes);
  } catch (error) {
    throw error instanceof NotText ? notText(error) : error;
  }
}

function notText({ message }: NotText): Refusal {
  return badRequest(
    `failed to parse JSON input: ${message}; save the file as UTF-8, and send binary content as base64`,
  );
}

/** Like JSON.parse for text this program stored itself, but keeping numbers exactly and without prototypes. */
export function parseJsonExact(source: string): unknown {
  return runSync(readJsonExact(source));
}

/** The same in steps. */
export function readJsonExact(source: string): Steps<unknown> {
  return new Reader([source], UNBOUNDED).document();
}

const UNBOUNDED: JsonLimits = {
  depthMax: 1024,
  membersMax: Number.POSITIVE_INFINITY,
  membersOfOneMax: Number.POSITIVE_INFINITY,
  stringMax: Number.POSITIVE_INFINITY,
  exactNumbers: true,
};

/** Since V8 11.4; not yet in TypeScript's library. */
type RawJson = {
  rawJSON(text: string): object;
  isRawJSON(value: unknown): value is { readonly rawJSON: string };
};
const { rawJSON, isRawJSON } = JSON as unknown as RawJson;

/** The text of a number that is kept exactly, or undefined for any other value. */
export function exactNumberText(value: unknown): string | undefined {
  return isRawJSON(value) ? value.rawJSON : undefined;
}

/** A number for JSON.stringify that no double may hold. */
export function exactNumber(value: bigint): object {
  return rawJSON(String(value));
}

/** Undefined for a text that is no JSON. */
export function tryParseJson(given: string): unknown {
  try {
    return JSON.parse(given);
  } catch {
    return undefined;
  }
}

function tooLong(): Refusal {
  return new Refusal(413, 'JSON body has a string that is too long');
}

/** Above this the platform's own search and parser are faster than ours. */
const LONG_STRING_MIN = 1024;
/** An escape of six letters stands for one. */
const ESCAPED_LETTERS_MAX = 6;
/** Letters that stand ready before a value is read: no name or number is cut in two. */
const READY_LETTERS: number = 16 * 1024;

const STEP_MEMBERS = 512;

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/**
 * Reads a document whose text may come in parts. It yields where a part ends: what is done between two parts takes a
 * millisecond or two, whatever the document holds.
 */
class Reader {
  readonly #parts: Iterator<string, undefined, undefined>;
  readonly #limits: JsonLimits;
  /** What is not read yet of the parts so far, from `#at` on. */
  #source = '';
  #at = 0;
  /** Whether the last part has come. */
  #whole = false;
  /** Whether another part, or many members, have come since the last turn of others. */
  #due = false;
  /** What lies before `#source`. */
  #before = NOTHING_PASSED;
  #members = 0;
  #entityIds = 0;
  /** Where a key stands that its object has already. */
  #repeated: string | undefined;

  constructor(parts: Iterable<string, undefined, undefined>, limits: JsonLimits) {
    this.#parts = parts[Symbol.iterator]();
    this.#limits = limits;
    this.#more();
    this.#due = false;
  }

  *document(): Steps<unknown> {
    if (this.#peek() === undefined) yield* this.#later();
    const value = this.#scalar() ?? (yield* this.#long(0));
    if (this.#peek() === undefined) yield* this.#later();
    return value === NULL ? null : value;
  }

  /** What somebody should know who wrote the document. */
  warnings(): readonly string[] {
    const warnings: string[] = [];
    if (this.#repeated !== undefined) {
      warnings.push(`The JSON input has a duplicate key (${this.#repeated}): the last value is used.`);
    }
    if (this.#at < this.#source.length) {
      warnings.push(`The JSON input ends at ${this.#place(this.#at)}: the rest was ignored.`);
    }
    return warnings;
  }

  #place(at: number): string {
    const { lines, letters } = passedAfter(this.#before, this.#source.slice(0, at));
    return `line ${lines + 1}, column ${letters + 1}`;
  }

  #malformed(): Refusal {
    const where =
      this.#at >= this.#source.length
        ? 'unexpected end'
        : `malformed at ${placeWithInvisible(this.#place(this.#at), this.#source, this.#at)}`;
    return badRequest(`failed to parse JSON input: ${where}`);
  }

  /** Takes the next part; false when there is none. */
  #more(): boolean {
    const next = this.#whole ? undefined : this.#parts.next();
    if (next === undefined || next.done) {
      this.#whole = true;
      return false;
    }
    this.#before = passedAfter(this.#before, this.#source.slice(0, this.#at));
    this.#source = this.#source.slice(this.#at) + next.value;
    this.#at = 0;
    this.#due = true;
    return true;
  }

  #makeReady(): void {
    while (this.#source.length - this.#at < READY_LETTERS && this.#more());
  }

  /** The next letter that is no blank; undefined at the end of this part. */
  #peek(): string | undefined {
    for (;;) {
      const code = this.#source.charCodeAt(this.#at);
      if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return this.#source[this.#at];
      this.#at += 1;
    }
  }

  /** The same from later parts; '' at the end of all. */
  *#later(): Steps<string> {
    while (this.#more()) {
      yield;
      const letter = this.#peek();
      if (letter !== undefined) return letter;
    }
    return '';
  }

  #count(inside: number): void {
    this.#members += 1;
    if (this.#members % STEP_MEMBERS === 0) this.#due = true;
    if (this.#members > this.#limits.membersMax || inside > this.#limits.membersOfOneMax) {
      throw new Refusal(413, 'JSON body has too many fields');
    }
  }

  /** A value that is read at once; undefined when it is none of these. */
  #scalar(): unknown {
    if (!this.#whole) this.#makeReady();
    switch (this.#source[this.#at]) {
      case '{':
      case '[':
        return undefined;
      case '"':
        return this.#shortString();
      case 't':
        return this.#word('true', true);
      case 'f':
        return this.#word('false', false);
      case 'n':
        return this.#word('null', NULL);
      default:
        return this.#number();
    }
  }

  /** The others: objects, lists and long strings. */
  *#long(depth: number, key = ''): Steps<unknown> {
    const opening = this.#source[this.#at];
    if (opening === '"') return yield* this.#longString();
    if (depth >= this.#limits.depthMax) throw new Refusal(413, 'JSON body is nested too deep');
    this.#at += 1;
    if (opening === '{') return yield* this.#object(depth + 1);
    return yield* this.#list(
      depth + 1,
      depth === 1 && this.#limits.takesEntityIds && ENTITY_ID_FIELDS.has(key),
    );
  }

  *#object(depth: number): Steps<unknown> {
    const object: Record<string, unknown> = Object.create(null);
    let letter = this.#peek() ?? (yield* this.#later());
    for (let count = 1; letter !== '}' || count > 1; count++) {
      if (letter !== '"') throw this.#malformed();
      if (!this.#whole) this.#makeReady();
      const start = this.#at;
      const key = this.#shortString() ?? (yield* this.#longString());
      if (this.#repeated === undefined && key in object) this.#repeated = this.#place(start);
      this.#count(count);
      if ((this.#peek() ?? (yield* this.#later())) !== ':') throw this.#malformed();
      this.#at += 1;
      if (this.#peek() === undefined) yield* this.#later();
      const value = this.#scalar() ?? (yield* this.#long(depth, key));
      object[key] = value === NULL ? null : value;
      letter = this.#peek() ?? (yield* this.#later());
      if (letter !== ',') break;
      this.#at += 1;
      letter = this.#peek() ?? (yield* this.#later());
      if (this.#due) yield* this.#turn();
    }
    if (letter !== '}') throw this.#malformed();
    this.#at += 1;
    return object;
  }

  *#list(depth: number, hasEntityIds = false): Steps<unknown> {
    const items: unknown[] = [];
    let letter = this.#peek() ?? (yield* this.#later());
    while (letter !== ']' || items.length > 0) {
      const isId = hasEntityIds && this.#source[this.#at] === '"' && ++this.#entityIds <= ENTITY_IDS_MAX;
      if (!isId) this.#count(items.length + 1);
      const value = this.#scalar() ?? (yield* this.#long(depth));
      items.push(value === NULL ? null : value);
      letter = this.#peek() ?? (yield* this.#later());
      if (letter !== ',') break;
      this.#at += 1;
      if (this.#peek() === undefined) yield* this.#later();
      if (this.#due) yield* this.#turn();
    }
    if (letter !== ']') throw this.#malformed();
    this.#at += 1;
    return items;
  }

  *#turn(): Steps<void> {
    this.#due = false;
    yield;
  }

  #word<T>(word: string, value: T): T {
    if (!this.#source.startsWith(word, this.#at)) throw this.#malformed();
    this.#at += word.length;
    return value;
  }

  #number(): unknown {
    NUMBER.lastIndex = this.#at;
    const found = NUMBER.exec(this.#source)?.[0];
    if (found === undefined) throw this.#malformed();
    // What is stored already came in before there was such a limit, and is read whole.
    if (found.length >= READY_LETTERS && this.#limits !== UNBOUNDED)
      throw new Refusal(413, 'JSON body has a number that is too long');
    this.#at += found.length;
    const number = Number(found);
    const { exactNumbers } = this.#limits;
    if (exactNumbers === true && String(number) !== found) return rawJSON(found);
    if (exactNumbers === 'large-integers' && !Number.isSafeInteger(number) && /^-?\d+$/.test(found))
      return rawJSON(found);
    if (!Number.isFinite(number)) throw badRequest('failed to parse JSON input: number is out of range');
    return number;
  }

  /** Undefined for a long one. Half surrogate pairs become U+FFFD, as UTF-8 could not carry them. */
  #shortString(): string | undefined {
    const start = this.#at + 1;
    const quote = this.#source.indexOf('"', start);
    if (quote - start > LONG_STRING_MIN || (quote < 0 && !this.#whole)) return undefined;
    let at = start;
    let plain = true;
    for (;;) {
      const code = this.#source.charCodeAt(at);
      if (code === 0x22) break;
      if (code === 0x5c) {
        plain = false;
        at += 1;
      }
      // NaN (the end) compares false too. Control characters need an escape.
      if (!(this.#source.charCodeAt(at) >= 0x20)) {
        if (at >= this.#source.length && !this.#whole) return undefined;
        this.#at = at;
        throw this.#malformed();
      }
      at += 1;
    }
    const value = plain ? this.#source.slice(start, at) : this.#unescape(start, at).toWellFormed();
    if (value.length > this.#limits.stringMax) throw tooLong();
    this.#at = at + 1;
    return value;
  }

  /** Part by part, by the platform's own search and parser: letter by letter, a body of 28 MB took 100 ms. */
  *#longString(): Steps<string> {
    const parts: string[] = [];
    let length = 0;
    /** Half of a surrogate pair, whose other half may come with the next part. */
    let half = '';
    this.#at += 1;
    for (;;) {
      const quote = this.#closingQuote();
      const end = quote ?? this.#escapeAtEnd();
      let part = half + this.#unescape(this.#at, end);
      half = quote === undefined && isHighSurrogate(part.charCodeAt(part.length - 1)) ? part.slice(-1) : '';
      if (half !== '') part = part.slice(0, -1);
      parts.push(part.toWellFormed());
      length += part.length;
      if (length > this.#limits.stringMax) throw tooLong();
      this.#at = end;
      if (quote !== undefined) break;
      if (!this.#more()) {
        this.#at = this.#source.length;
        throw this.#malformed();
      }
      yield;
    }
    this.#at += 1;
    return parts.length === 1 ? (parts[0] ?? '') : parts.join('');
  }

  /** Where the string ends, when it does so in this part. */
  #closingQuote(): number | undefined {
    let quote = this.#source.indexOf('"', this.#at);
    while (quote >= 0 && this.#isEscaped(quote)) quote = this.#source.indexOf('"', quote + 1);
    return quote < 0 ? undefined : quote;
  }

  /** Where an escape begins that goes on in the next part; else the end of this one. */
  #escapeAtEnd(): number {
    const { length } = this.#source;
    const backslash = this.#source.lastIndexOf('\\');
    if (backslash < Math.max(this.#at, length - ESCAPED_LETTERS_MAX + 1)) return length;
    if (this.#isEscaped(backslash)) return length;
    const isWhole = this.#source[backslash + 1] !== 'u' && backslash + 1 < length;
    return isWhole ? length : backslash;
  }

  /** Whether an odd number of backslashes stands before `at`, within the string. */
  #isEscaped(at: number): boolean {
    let before = at - 1;
    while (before >= this.#at && this.#source[before] === '\\') before -= 1;
    return (at - before) % 2 === 0;
  }

  #unescape(start: number, end: number): string {
    try {
      return String(JSON.parse(`"${this.#source.slice(start, end)}"`));
    } catch {
      this.#at = start;
      throw this.#malformed();
    }
  }
}

/** Stands for null where undefined says that there is no value yet. */
const NULL = Symbol('null');

function isHighSurrogate(code: number): boolean {
  return (code & 0xfc00) === 0xd800;
}

/** The order of fields counts. */
export function sameJson(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
