/** The document of a secret: as rows, as JSON text, and back, with every value unchanged. Pure. */
import { messageOf } from '@holdfast/api/values';
import type { Json } from '../../api/call.ts';
import { isJsonObject, jsonText, parseJson, sameJson } from '../../api/exact-json.ts';
import { type Pair, type PairErrors, pairsOf } from '../../components/pairs.ts';

/** How a value is shown: texts as they are, the rest as JSON. */
export function shownText(value: unknown): string {
  return typeof value === 'string' ? value : jsonText(value);
}

/** Throws Error with what is wrong and at which line; its text never repeats the document. */
export function parseDocument(text: string): Json {
  const value = parseJson(text.replace(/^\ufeff/, ''));
  if (!isJsonObject(value)) throw new Error('Enter a JSON object, such as {"name": "value"}.');
  return value;
}

/** Undefined when a key is empty or has a line break, which an input of one line would lose. */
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

/** The document lacks the rows that have an error. Keys are checked by `checkPairs`. */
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

/** The merge patch (RFC 7386) that turns `before` into `after`. Throws Error where none does. */
export function patchBetween(before: Json, after: Json): Json {
  const patch = new Map<string, unknown>(Object.keys(before).map((key) => [key, null]));
  for (const [key, value] of Object.entries(after)) {
    const old = Object.hasOwn(before, key) ? before[key] : undefined;
    if (sameJson(old, value)) patch.delete(key);
    else if (value === null) throw new Error(`A patch cannot store null: it would remove the key "${key}".`);
    else patch.set(key, isJsonObject(value) ? patchBetween(isJsonObject(old) ? old : {}, value) : value);
  }
  return Object.fromEntries(patch);
}
