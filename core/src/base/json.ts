/**
 * JSON bodies (RFC 8259) of requests, read under limits.
 *
 * One pass over the text counts depth, fields and string lengths while it builds, so a hostile body is refused before it costs
 * memory (CVE-2025-6203). Objects have no prototype: `__proto__` is a key like any other.
 *
 * As in Go's decoder, the last of duplicate keys wins, and text after the document is ignored. Both are probably mistakes, so
 * they cause warnings.
 *
 * Numbers: JavaScript's doubles, and with `exactNumbers` a number that a double would print in another way (above 2^53, `1.0`,
 * `1e400`) is kept as it was written, as JSON.rawJSON, which JSON.stringify writes back verbatim. Vault keeps stored numbers in
 * the same way (json.Number).
 */
import { positionWithInvisible } from '@holdfast/api/invisible';
import { decodeText, decodeTextChunks, NotText } from '@holdfast/api/text';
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
  /** The maximum number of fields and elements in the whole document. */
  readonly fieldsMax: number;
  /** The maximum number of fields or elements in one object or list. */
  readonly containerFieldsMax: number;
  /** Longest string, in UTF-16 units after unescaping. */
  readonly stringMax: number;
  /** Keeps the text of numbers that a double would change. `large-integers` keeps only integers beyond a double's precision. */
  readonly exactNumbers: boolean | 'large-integers';
  /** The top-level `ENTITY_ID_FIELDS` may list `ENTITY_IDS_MAX` strings, which count towards no other limit. */
  readonly takesEntityIds?: boolean;
};

export const ENTITY_ID_FIELDS: ReadonlySet<string> = new Set(['member_entity_ids', 'entity_ids']);

/** The limits for bodies whose fields the endpoint declares. */
export const JSON_BODY_LIMITS: JsonLimits = {
  depthMax: JSON_DEPTH_MAX,
  fieldsMax: JSON_KEYS_MAX,
  containerFieldsMax: JSON_KEYS_MAX,
  stringMax: JSON_STRING_BYTES_MAX,
  exactNumbers: false,
};

/** The limits for bodies with arbitrary client data: secret data, and large batches to encrypt or decrypt. */
export const JSON_FREE_FORM_LIMITS: JsonLimits = {
  ...JSON_BODY_LIMITS,
  fieldsMax: JSON_FREE_FORM_FIELDS_MAX,
  containerFieldsMax: JSON_FREE_FORM_CONTAINER_FIELDS_MAX,
  stringMax: JSON_FREE_FORM_STRING_MAX,
  exactNumbers: true,
};

/** The limits for bodies that are stored verbatim, and later parsed in one step. */
export const JSON_DOCUMENT_LIMITS: JsonLimits = {
  ...JSON_FREE_FORM_LIMITS,
  fieldsMax: DOCUMENT_FIELDS_MAX,
  containerFieldsMax: DOCUMENT_FIELDS_MAX,
};

/**
 * Parses a JSON body. Throws Refusal 400, or 413 over a limit. Input that may not mean what its sender intended adds to
 * `warnings`. Neither errors nor warnings quote the content.
 */
export function parseJsonBody(bytes: Bytes, limits: JsonLimits, warnings: string[] = []): unknown {
  return runSync(readJsonBody(bytes, limits, warnings));
}

/** Is told the memory of the values that a parser has built, without their text, as they accumulate. It may throw. */
export type ValueMeter = (bytes: number) => void;

/** Like `parseJsonBody`, but in steps, for bodies of any size. */
export function* readJsonBody(
  bytes: Bytes,
  limits: JsonLimits,
  warnings: string[] = [],
  meter?: ValueMeter,
): Steps<unknown> {
  try {
    const reader = new Reader(decodeTextChunks(bytes), limits, meter);
    const value = yield* reader.document();
    warnings.push(...reader.warnings());
    return value;
  } catch (error) {
    throw error instanceof NotText ? notText(error) : error;
  }
}

/** Decodes the start of a body: some ten thousand characters. Throws like `bodyText`. */
export function bodyPrefix(bytes: Bytes): string {
  try {
    const [begin = ''] = decodeTextChunks(bytes);
    return begin;
  } catch (error) {
    throw error instanceof NotText ? notText(error) : error;
  }
}

/** Decodes a body as text. Throws Refusal 400. */
export function bodyText(bytes: Bytes): string {
  try {
    return decodeText(bytes);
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

/** Like `parseJsonExact`, but in steps. */
export function readJsonExact(source: string, meter?: ValueMeter): Steps<unknown> {
  return new Reader([source], UNBOUNDED, meter).document();
}

const UNBOUNDED: JsonLimits = {
  depthMax: 1024,
  fieldsMax: Number.POSITIVE_INFINITY,
  containerFieldsMax: Number.POSITIVE_INFINITY,
  stringMax: Number.POSITIVE_INFINITY,
  exactNumbers: true,
};

/** The text of a number that is kept exactly, or undefined for any other value. */
export function exactNumberText(value: unknown): string | undefined {
  return JSON.isRawJSON(value) ? value.rawJSON : undefined;
}

/** Wraps an integer that a double cannot hold, so that JSON.stringify writes it exactly. */
export function exactNumber(value: bigint): object {
  return JSON.rawJSON(String(value));
}

/** Like JSON.parse, but returns undefined for invalid JSON. */
export function tryParseJson(given: string): unknown {
  try {
    return JSON.parse(given);
  } catch {
    return undefined;
  }
}

/** A position in a text: the number of line breaks so far, and of characters after the last one. */
type TextPosition = { readonly lines: number; readonly characters: number };

/** Returns the position after `part`, which starts at `before`. */
function positionAfter(before: TextPosition, part: string): TextPosition {
  let { lines } = before;
  let lineEnd = -1;
  for (let next = part.indexOf('\n'); next >= 0; next = part.indexOf('\n', next + 1)) {
    lines += 1;
    lineEnd = next;
  }
  return { lines, characters: (lineEnd < 0 ? before.characters : 0) + part.length - lineEnd - 1 };
}

function tooLong(): Refusal {
  return new Refusal(413, 'JSON body has a string that is too long');
}

/** Above this the platform's own search and parser are faster than ours. */
const LONG_STRING_MIN = 1024;
/** The length of the longest escape sequence, `\uXXXX`. */
const ESCAPE_LENGTH_MAX = 6;
/** The characters that are buffered before a value is read, so that no key or number is split. */
const LOOKAHEAD_LENGTH: number = 16 * 1024;

const STEP_FIELDS = 512;
/** The memory of a field or element, and of an object, a list or an exact number besides. V8 keeps these as hash tables. */
const FIELD_BYTES = 64;
const CONTAINER_BYTES = 256;

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/**
 * Parses a document whose text may arrive in parts. It yields at the end of each part, so a step takes a millisecond or two for
 * any document.
 */
class Reader {
  readonly #parts: Iterator<string, undefined, undefined>;
  readonly #limits: JsonLimits;
  readonly #meter: ValueMeter | undefined;
  /** The buffered text. It is unread from `#at` on. */
  #source = '';
  #at = 0;
  /** Whether the last part has arrived. */
  #isComplete = false;
  /** Whether it is time to yield: another part, or many fields, were read since the last time. */
  #shouldYield = false;
  /** The lines and columns before `#source`. */
  #before: TextPosition = { lines: 0, characters: 0 };
  #fields = 0;
  #containers = 0;
  #entityIds = 0;
  /** The position of the first duplicate key. */
  #duplicateKeyAt: string | undefined;

  constructor(
    parts: Iterable<string, undefined, undefined>,
    limits: JsonLimits,
    meter: ValueMeter | undefined,
  ) {
    this.#parts = parts[Symbol.iterator]();
    this.#limits = limits;
    this.#meter = meter;
    this.#readPart();
    this.#shouldYield = false;
  }

  *document(): Steps<unknown> {
    if (this.#peek() === undefined) yield* this.#peekNextParts();
    const value = this.#scalar() ?? (yield* this.#largeValue(0));
    if (this.#peek() === undefined) yield* this.#peekNextParts();
    this.#measure();
    return value === NULL ? null : value;
  }

  /** Warnings for the sender of the document. */
  warnings(): readonly string[] {
    const warnings: string[] = [];
    if (this.#duplicateKeyAt !== undefined) {
      warnings.push(`The JSON input has a duplicate key (${this.#duplicateKeyAt}): the last value is used.`);
    }
    if (this.#at < this.#source.length) {
      warnings.push(`The JSON input ends at ${this.#position(this.#at)}: the rest was ignored.`);
    }
    return warnings;
  }

  #position(at: number): string {
    const { lines, characters } = positionAfter(this.#before, this.#source.slice(0, at));
    return `line ${lines + 1}, column ${characters + 1}`;
  }

  #malformed(): Refusal {
    const where =
      this.#at >= this.#source.length
        ? 'unexpected end'
        : `malformed at ${positionWithInvisible(this.#position(this.#at), this.#source, this.#at)}`;
    return badRequest(`failed to parse JSON input: ${where}`);
  }

  /** Appends the next part to the buffer. Returns false if there is none. */
  #readPart(): boolean {
    const next = this.#isComplete ? undefined : this.#parts.next();
    if (next === undefined || next.done) {
      this.#isComplete = true;
      return false;
    }
    this.#before = positionAfter(this.#before, this.#source.slice(0, this.#at));
    this.#source = this.#source.slice(this.#at) + next.value;
    this.#at = 0;
    this.#shouldYield = true;
    return true;
  }

  #fillLookahead(): void {
    while (this.#source.length - this.#at < LOOKAHEAD_LENGTH && this.#readPart());
  }

  /** Skips white space and returns the next character, or undefined at the end of this part. */
  #peek(): string | undefined {
    for (;;) {
      const code = this.#source.charCodeAt(this.#at);
      if (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09) return this.#source[this.#at];
      this.#at += 1;
    }
  }

  /** Continues `#peek` in the following parts. Returns '' at the end of the input. */
  *#peekNextParts(): Steps<string> {
    while (this.#readPart()) {
      yield;
      const char = this.#peek();
      if (char !== undefined) return char;
    }
    return '';
  }

  #count(inside: number): void {
    this.#fields += 1;
    if (this.#fields % STEP_FIELDS === 0) this.#shouldYield = true;
    if (this.#fields > this.#limits.fieldsMax || inside > this.#limits.containerFieldsMax) {
      throw new Refusal(413, 'JSON body has too many fields');
    }
  }

  /** Parses a scalar in one step. Returns undefined for an object, a list or a long string. */
  #scalar(): unknown {
    if (!this.#isComplete) this.#fillLookahead();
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

  /** Parses an object, a list or a long string, in steps. */
  *#largeValue(depth: number, key = ''): Steps<unknown> {
    const opening = this.#source[this.#at];
    if (opening === '"') return yield* this.#longString();
    if (depth >= this.#limits.depthMax) throw new Refusal(413, 'JSON body is nested too deep');
    this.#at += 1;
    this.#containers += 1;
    if (opening === '{') return yield* this.#object(depth + 1);
    return yield* this.#list(
      depth + 1,
      depth === 1 && this.#limits.takesEntityIds && ENTITY_ID_FIELDS.has(key),
    );
  }

  *#object(depth: number): Steps<unknown> {
    const object: Record<string, unknown> = Object.create(null);
    let char = this.#peek() ?? (yield* this.#peekNextParts());
    for (let count = 1; char !== '}' || count > 1; count++) {
      if (char !== '"') throw this.#malformed();
      if (!this.#isComplete) this.#fillLookahead();
      const start = this.#at;
      const key = this.#shortString() ?? (yield* this.#longString());
      if (this.#duplicateKeyAt === undefined && key in object) this.#duplicateKeyAt = this.#position(start);
      this.#count(count);
      if ((this.#peek() ?? (yield* this.#peekNextParts())) !== ':') throw this.#malformed();
      this.#at += 1;
      if (this.#peek() === undefined) yield* this.#peekNextParts();
      const value = this.#scalar() ?? (yield* this.#largeValue(depth, key));
      object[key] = value === NULL ? null : value;
      char = this.#peek() ?? (yield* this.#peekNextParts());
      if (char !== ',') break;
      this.#at += 1;
      char = this.#peek() ?? (yield* this.#peekNextParts());
      if (this.#shouldYield) yield* this.#yieldStep();
    }
    if (char !== '}') throw this.#malformed();
    this.#at += 1;
    return object;
  }

  *#list(depth: number, hasEntityIds = false): Steps<unknown> {
    const items: unknown[] = [];
    let char = this.#peek() ?? (yield* this.#peekNextParts());
    while (char !== ']' || items.length > 0) {
      const isId = hasEntityIds && this.#source[this.#at] === '"' && ++this.#entityIds <= ENTITY_IDS_MAX;
      if (!isId) this.#count(items.length + 1);
      const value = this.#scalar() ?? (yield* this.#largeValue(depth));
      items.push(value === NULL ? null : value);
      char = this.#peek() ?? (yield* this.#peekNextParts());
      if (char !== ',') break;
      this.#at += 1;
      if (this.#peek() === undefined) yield* this.#peekNextParts();
      if (this.#shouldYield) yield* this.#yieldStep();
    }
    if (char !== ']') throw this.#malformed();
    this.#at += 1;
    return items;
  }

  *#yieldStep(): Steps<void> {
    this.#shouldYield = false;
    this.#measure();
    yield;
  }

  #measure(): void {
    this.#meter?.(FIELD_BYTES * (this.#fields + this.#entityIds) + CONTAINER_BYTES * this.#containers);
  }

  #exact(number: string): object {
    this.#containers += 1;
    return JSON.rawJSON(number);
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
    // Stored documents may predate this limit, so they are exempt.
    if (found.length >= LOOKAHEAD_LENGTH && this.#limits !== UNBOUNDED)
      throw new Refusal(413, 'JSON body has a number that is too long');
    this.#at += found.length;
    const number = Number(found);
    const { exactNumbers } = this.#limits;
    if (exactNumbers === true && String(number) !== found) return this.#exact(found);
    if (exactNumbers === 'large-integers' && !Number.isSafeInteger(number) && /^-?\d+$/.test(found))
      return this.#exact(found);
    if (!Number.isFinite(number)) throw badRequest('failed to parse JSON input: number is out of range');
    return number;
  }

  /** Parses a string, or returns undefined if it is long. Lone surrogates become U+FFFD, because UTF-8 cannot encode them. */
  #shortString(): string | undefined {
    const start = this.#at + 1;
    const quote = this.#source.indexOf('"', start);
    if (quote - start > LONG_STRING_MIN || (quote < 0 && !this.#isComplete)) return undefined;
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
        if (at >= this.#source.length && !this.#isComplete) return undefined;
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

  /**
   * Parses a long string part by part with the platform's own search and parser. Character by character, a body of 28 MB took 100
   * ms.
   */
  *#longString(): Steps<string> {
    const parts: string[] = [];
    let length = 0;
    /** A high surrogate whose low half may be in the next part. */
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
      if (!this.#readPart()) {
        this.#at = this.#source.length;
        throw this.#malformed();
      }
      yield;
    }
    this.#at += 1;
    return parts.length === 1 ? (parts[0] ?? '') : parts.join('');
  }

  /** The index of the closing quote, if it is in this part. */
  #closingQuote(): number | undefined {
    let quote = this.#source.indexOf('"', this.#at);
    while (quote >= 0 && this.#isEscaped(quote)) quote = this.#source.indexOf('"', quote + 1);
    return quote < 0 ? undefined : quote;
  }

  /** The index of an escape sequence that continues in the next part, or else the end of this part. */
  #escapeAtEnd(): number {
    const { length } = this.#source;
    const backslash = this.#source.lastIndexOf('\\');
    if (backslash < Math.max(this.#at, length - ESCAPE_LENGTH_MAX + 1)) return length;
    if (this.#isEscaped(backslash)) return length;
    const isWhole = this.#source[backslash + 1] !== 'u' && backslash + 1 < length;
    return isWhole ? length : backslash;
  }

  /** Whether an odd number of backslashes precedes `at`, within the string. */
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

/** Represents JSON null where undefined means that no value was parsed yet. */
const NULL = Symbol('null');

function isHighSurrogate(code: number): boolean {
  return (code & 0xfc00) === 0xd800;
}

/** Whether two values serialize to the same JSON. The order of fields matters. */
export function sameJson(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
