/** Serializes JSON like JSON.stringify, but in steps: a list of 100,000 names, or a string of megabytes, is written part by part. */
import { type Bytes, concatInSteps, utf8 } from './bytes.ts';
import { type Steps, slicesOf } from './pace.ts';

/** The approximate length of a part: less than a millisecond of work. */
const PART_LENGTH: number = 128 * 1024;
const PART_FIELDS = 512;
/** `jsonLength` counts no further, and so stays within V8's small integers. */
const LENGTH_MAX: number = 2 ** 30 - 1;
/** The fixed cost of a value, in characters: brackets, commas, and the work of visiting it. */
const VALUE_OVERHEAD = 8;

/** Serializes `document` to a string. */
export function* jsonText(document: unknown): Steps<string> {
  if (isSmallJson(document)) return JSON.stringify(document);
  const parts: string[] = [];
  for (const part of partsOf(document)) {
    parts.push(part);
    yield;
  }
  return parts.join('');
}

/** Serializes `document` to a response body, with the trailing newline that Go's encoder writes. */
export function* jsonBytes(document: unknown): Steps<Bytes> {
  if (isSmallJson(document)) return utf8(`${JSON.stringify(document)}\n`);
  const parts: Bytes[] = [];
  for (const part of partsOf(document)) {
    parts.push(utf8(part));
    yield;
  }
  parts.push(utf8('\n'));
  return yield* concatInSteps(parts);
}

/** Matches what JSON escapes in a string, and everything beyond ASCII. */
const NOT_PLAIN = /[^ !#-[\]-~]/;

/** Quotes a string like JSON.stringify, but faster for plain ASCII. */
export function quoted(text: string): string {
  return NOT_PLAIN.test(text) ? JSON.stringify(text) : `"${text}"`;
}

/** Whether `value` serializes to at most about `lengthMax` characters. The default is the length of one part. */
export function isSmallJson(value: unknown, lengthMax: number = PART_LENGTH): boolean {
  return lengthLeft(value, lengthMax) >= 0;
}

/** The approximate length of `value` when it is serialized. */
export function jsonLength(value: unknown): number {
  return LENGTH_MAX - lengthLeft(value, LENGTH_MAX);
}

/** Subtracts the approximate serialized length of `value` from `left`. Stops counting once the result is negative. */
function lengthLeft(value: unknown, left: number): number {
  if (typeof value === 'string') return left - value.length - VALUE_OVERHEAD;
  let rest = left - VALUE_OVERHEAD;
  if (typeof value !== 'object' || value === null) return rest;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length && rest >= 0; i++) rest = lengthLeft(value[i], rest);
    return rest;
  }
  for (const name in value) {
    if (rest < 0) return rest;
    rest = lengthLeft((value as Readonly<Record<string, unknown>>)[name], rest - name.length);
  }
  return rest;
}

/** Serializes a large value part by part. */
function* partsOf(value: unknown): Generator<string, void, undefined> {
  if (typeof value === 'string') yield* partsOfText(value);
  else if (Array.isArray(value)) yield* partsOfList(value);
  else yield* partsOfObject(value as Readonly<Record<string, unknown>>);
}

function* partsOfList(items: readonly unknown[]): Generator<string, void, undefined> {
  let separator = '[';
  for (let from = 0; from < items.length;) {
    let to = from;
    let left = PART_LENGTH;
    while (to < items.length) {
      left = lengthLeft(items[to], left);
      if (left < 0) break;
      to += 1;
    }
    if (to > from) yield separator + JSON.stringify(items.slice(from, to)).slice(1, -1);
    else {
      yield separator;
      yield* partsOf(items[to]);
      to += 1;
    }
    separator = ',';
    from = to;
  }
  yield ']';
}

function* partsOfObject(object: Readonly<Record<string, unknown>>): Generator<string, void, undefined> {
  let part = '{';
  let separator = '';
  // `Object.entries` would take three times as long as `Object.keys` on an object with thousands of fields.
  let seen = 0;
  for (const name of Object.keys(object)) {
    const value = object[name];
    const isSmall = isSmallJson(value);
    const text = isSmall ? JSON.stringify(value) : '';
    // Values without a JSON form are omitted.
    if (text === undefined) continue;
    part += `${separator}${JSON.stringify(name)}:${text}`;
    separator = ',';
    if (isSmall && part.length < PART_LENGTH && ++seen % PART_FIELDS !== 0) continue;
    yield part;
    part = '';
    if (!isSmall) yield* partsOf(value);
  }
  yield `${part}}`;
}

function* partsOfText(text: string): Generator<string, void, undefined> {
  yield '"';
  for (const part of slicesOf(text, PART_LENGTH)) yield JSON.stringify(part).slice(1, -1);
  yield '"';
}
