/** Rules for `custom_metadata`. */
import { utf8 } from '../../base/bytes.ts';
import { exactNumberText } from '../../base/json.ts';
import { badRequest, errorList } from '../../base/refusal.ts';
import type { Json } from './request.ts';

const KEYS_MAX = 64;
const KEY_BYTES_MAX = 128;
const VALUE_BYTES_MAX = 512;
const FAILED = 'custom_metadata validation failed';

/** Go's unicode.IsPrint: letters, marks, numbers, punctuation, symbols and the ASCII space. */
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]*$/u;

function asText(value: unknown): string {
  const exact = exactNumberText(value);
  if (exact !== undefined) return exact;
  if (value === null) return '';
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return String(value);
  if (typeof value === 'boolean') return value ? '1' : '0';
  const kind = Array.isArray(value) ? '[]interface {}' : 'map[string]interface {}';
  throw badRequest(`${FAILED}: '' expected type 'string', got unconvertible type '${kind}'`);
}

function problemsOf(key: string, value: string): readonly string[] {
  const found: string[] = [];
  const name = JSON.stringify(key);
  const keyLength = utf8(key).length;
  const valueLength = utf8(value).length;
  if (keyLength === 0 || keyLength > KEY_BYTES_MAX) {
    found.push(`length of key ${name} is ${keyLength} but must be 0 < len(key) <= ${KEY_BYTES_MAX}`);
  }
  if (valueLength === 0 || valueLength > VALUE_BYTES_MAX) {
    found.push(
      `length of value for key ${name} is ${valueLength} but must be 0 < len(value) <= ${VALUE_BYTES_MAX}`,
    );
  }
  if (!PRINTABLE.test(key)) found.push(`key ${name} (${key}) contains unprintable characters`);
  if (!PRINTABLE.test(value)) found.push(`value for key ${name} contains unprintable characters`);
  return found.map((problem) => `${FAILED}: ${problem}`);
}

/**
 * Validates `given` and converts its values to strings. Throws Refusal 400 with every problem, in Go's multi-error form. With
 * `dropNulls`, null fields are omitted: a patch uses them to remove keys.
 */
export function parseCustomMetadata(given: Json, dropNulls: boolean): Readonly<Record<string, string>> {
  const pairs: Record<string, string> = Object.create(null);
  for (const [key, value] of Object.entries(given)) {
    if (!(dropNulls && value === null)) pairs[key] = asText(value);
  }
  const count = Object.keys(pairs).length;
  const found =
    count > KEYS_MAX
      ? [`${FAILED}: payload must contain at most ${KEYS_MAX} keys, provided ${count}`]
      : Object.entries(pairs).flatMap(([key, value]) => problemsOf(key, value));
  if (found.length > 0) throw badRequest(errorList(found));
  return pairs;
}
