/**
 * Converts a secret's document, the JSON object of its keys and values, to and from editor rows and JSON text, without changing
 * any value. Pure.
 */
import { isObject, messageOf } from '@holdfast/api/values';
import type { Json } from '../../api/call.ts';
import { jsonText, parseJson, sameJson } from '../../api/exact-json.ts';
import { type Pair, type PairErrors, pairsOf } from '../../components/pairs.ts';
import { findOuterWhitespace } from '../../components/pasted.ts';

/** How a value is shown: texts as they are, the rest as JSON. */
export function shownText(value: unknown): string {
  return typeof value === 'string' ? value : jsonText(value);
}

/**
 * Whether a text contains control characters, lone surrogates, or no-break or zero-width spaces. Tabs, line breaks and U+200D,
 * which is part of emoji, do not count.
 */
export function hasInvisible(text: string): boolean {
  return /(?![\t\n\u200d]|\r\n)[\p{Cc}\p{Cf}\p{Cs}\u00a0]/u.test(text);
}

/** Describes what the user cannot see in a displayed value, as words that follow "This value". Undefined if there is nothing. */
export function unseenIn(value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined;
  if (hasInvisible(value)) return 'has invisible characters';
  if (/^\s+$/.test(value)) return 'is only whitespace';
  return findOuterWhitespace(value)?.text ?? (value.includes('\r\n') ? 'has CRLF line endings' : undefined);
}

/** Parses a JSON object. Throws an Error that names the problem and its line, and never quotes the document. */
export function parseDocument(text: string): Json {
  const value = parseJson(text.replace(/^\ufeff/, ''));
  if (!isObject(value)) throw new Error('Enter a JSON object, such as {"name": "value"}.');
  return value;
}

/** Throws Error for half of a surrogate pair: UTF-8 cannot hold it, so the server would store U+FFFD. */
export function checkStorable(document: Json): void {
  const isBroken = (value: unknown): boolean =>
    typeof value === 'string'
      ? /\p{Cs}/u.test(value)
      : Object.entries(value ?? {})
          .flat()
          .some(isBroken);
  const [key] = Object.entries(document).find(isBroken) ?? [];
  if (key !== undefined)
    throw new Error(
      `${jsonText(key)} is not valid Unicode: it has an unpaired surrogate. Encode binary data as base64.`,
    );
}

/** Converts a document to editor rows. Undefined when a key is empty or has a line break, which a single-line input would lose. */
export function rowsOf(document: Json): readonly Pair[] | undefined {
  const fields = Object.entries(document);
  if (fields.length === 0) return pairsOf({});
  if (fields.some(([key]) => /^$|[\r\n]/.test(key))) return undefined;
  return fields.map(([key, value], id) => ({
    id,
    key,
    value: shownText(value),
    isJson: typeof value !== 'string',
  }));
}

/** Converts editor rows to a document, which omits the rows that have an error. Keys are checked by `checkPairs`. */
export function readRows(pairs: readonly Pair[]): { readonly document: Json; readonly errors: PairErrors } {
  const fields: (readonly [string, unknown])[] = [];
  const errors: Record<number, string> = {};
  for (const { id, key, value, isJson } of pairs) {
    try {
      if (key !== '') fields.push([key, isJson ? parseJson(value) : value]);
    } catch (error) {
      errors[id] = `${messageOf(error)} For a string, choose the type Text.`;
    }
  }
  return { document: Object.fromEntries(fields), errors };
}

/**
 * Returns the merge patch (RFC 7386) that turns `before` into `after`. Throws Error if a value is set to null, which a patch
 * cannot express.
 */
export function patchBetween(before: Json, after: Json): Json {
  const patch = new Map<string, unknown>(Object.keys(before).map((key) => [key, null]));
  for (const [key, value] of Object.entries(after)) {
    const old = Object.hasOwn(before, key) ? before[key] : undefined;
    if (sameJson(old, value)) patch.delete(key);
    else if (value === null) throw new Error(`A patch cannot store null: it would remove the key "${key}".`);
    else patch.set(key, isObject(value) ? patchBetween(isObject(old) ? old : {}, value) : value);
  }
  return Object.fromEntries(patch);
}
