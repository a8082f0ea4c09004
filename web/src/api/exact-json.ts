/**
 * Lossless JSON for a user's values. A number that JavaScript would print differently (above 2^53, `1.0`, `1e3`, `-0`) is kept as
 * `JSON.rawJSON`, which `JSON.stringify` writes back verbatim. Pure.
 */
import { findJsonMistake } from '@holdfast/api/json-position';
import { isObject } from '@holdfast/api/values';
import type { ApiResponse, Json } from './call.ts';
import { LineError } from './line-error.ts';

/** Parses what a user entered. Throws LineError, which names the line of a syntax error or a duplicate key, and never a value. */
export function parseJson(text: string): unknown {
  const mistake = findJsonMistake(text);
  if (mistake === undefined) return parseExactly(text);
  const before = text.trimEnd().slice(0, mistake.at);
  const line = before.split(/\r\n?|\n/).length;
  if (mistake.kind === 'duplicate-key')
    throw new LineError([line], `A key appears twice: check line ${line}.`);
  const [, advice = ''] =
    COMMON_MISTAKES.find(([pattern]) => {
      pattern.lastIndex = mistake.at;
      return pattern.test(text);
    }) ?? [];
  throw new LineError([line], `This is not valid JSON: check line ${line}. ${advice}`.trimEnd());
}

/** The `data` of a response, with every number as it is stored. */
export function exactData({ text, data }: ApiResponse): Json {
  const body = text.startsWith('{') ? parseExactly(text) : undefined;
  return isObject(body) && isObject(body['data']) ? body['data'] : data;
}

/** Like `JSON.stringify`, with indentation. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value, null, 2);
}

/** Whether two values are equal, ignoring the order of fields. */
export function sameJson(a: unknown, b: unknown): boolean {
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, at) => sameJson(item, b[at]));
  if (!isObject(a) || !isObject(b)) return JSON.stringify(a) === JSON.stringify(b);
  const keys = Object.keys(a);
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && sameJson(a[key], b[key]))
  );
}

function parseExactly(text: string): unknown {
  return JSON.parse(text, (_key, value: unknown, context) => {
    if (typeof value !== 'number') return value;
    if (context?.source === undefined) throw new Error('This browser would round numbers. Update it.');
    return context.source === String(value) ? value : JSON.rawJSON(context.source);
  });
}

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
