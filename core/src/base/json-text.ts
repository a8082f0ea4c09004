/**
 * Documents as JSON, as JSON.stringify writes them, in steps: a list of 100,000 names, or a text of megabytes, is written
 * part by part.
 */
import { type Bytes, concatInSteps, utf8 } from './bytes.ts';
import { type Steps, slicesOf } from './pace.ts';

/** Letters of a part, about: less than a millisecond of work. */
const PART_LETTERS: number = 128 * 1024;
const PART_MEMBERS = 512;
/** What a value adds to its letters: brackets, commas, and the work with it. */
const VALUE_LETTERS = 8;

/** The text of `document`. */
export function* jsonText(document: unknown): Steps<string> {
  if (isSmallJson(document)) return JSON.stringify(document);
  const parts: string[] = [];
  for (const part of partsOf(document)) {
    parts.push(part);
    yield;
  }
  return parts.join('');
}

/** The same as an answer's body, with the line end that Go's encoder writes. */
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

/** What JSON escapes in a text, and all beyond ASCII. */
const NOT_PLAIN = /[^ !#-[\]-~]/;

/** JSON.stringify of a text, which is slow to start. */
export function quoted(text: string): string {
  return NOT_PLAIN.test(text) ? JSON.stringify(text) : `"${text}"`;
}

/** Whether a value has at most so many letters, about. By default: whether it is written in one part. */
export function isSmallJson(value: unknown, lettersMax: number = PART_LETTERS): boolean {
  return lettersLeft(value, lettersMax) >= 0;
}

/** `left` less the letters of `value`, about; counts no further when nothing is left. */
function lettersLeft(value: unknown, left: number): number {
  if (typeof value === 'string') return left - value.length - VALUE_LETTERS;
  let rest = left - VALUE_LETTERS;
  if (typeof value !== 'object' || value === null) return rest;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length && rest >= 0; i++) rest = lettersLeft(value[i], rest);
    return rest;
  }
  for (const name in value) {
    if (rest < 0) return rest;
    rest = lettersLeft((value as Readonly<Record<string, unknown>>)[name], rest - name.length);
  }
  return rest;
}

/** The text of a value that is not light, part by part. */
function* partsOf(value: unknown): Generator<string, void, undefined> {
  if (typeof value === 'string') yield* partsOfText(value);
  else if (Array.isArray(value)) yield* partsOfList(value);
  else yield* partsOfObject(value as Readonly<Record<string, unknown>>);
}

function* partsOfList(items: readonly unknown[]): Generator<string, void, undefined> {
  let separator = '[';
  for (let from = 0; from < items.length; ) {
    let to = from;
    let left = PART_LETTERS;
    while (to < items.length) {
      left = lettersLeft(items[to], left);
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

function* partsOfObject(members: Readonly<Record<string, unknown>>): Generator<string, void, undefined> {
  let part = '{';
  let separator = '';
  // With their values, names of an object with thousands of members would take three times as long.
  let seen = 0;
  for (const name of Object.keys(members)) {
    const value = members[name];
    const light = isSmallJson(value);
    const text = light ? JSON.stringify(value) : '';
    // What is no JSON is left out.
    if (text === undefined) continue;
    part += `${separator}${JSON.stringify(name)}:${text}`;
    separator = ',';
    if (light && part.length < PART_LETTERS && ++seen % PART_MEMBERS !== 0) continue;
    yield part;
    part = '';
    if (!light) yield* partsOf(value);
  }
  yield `${part}}`;
}

function* partsOfText(text: string): Generator<string, void, undefined> {
  yield '"';
  for (const part of slicesOf(text, PART_LETTERS)) yield JSON.stringify(part).slice(1, -1);
  yield '"';
}
