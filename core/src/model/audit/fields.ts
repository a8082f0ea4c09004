/**
 * Builds the JSON of audit lines, field by field. Each field begins with its comma, and an empty one is left out, as in Vault.
 * The names are this program's own and need no escaping.
 */
import { isSmallJson } from '../../base/json-text.ts';
import { runSync } from '../../base/pace.ts';
import { type HashRules, hashedJson, quotedWithin } from './hmac.ts';

/** The length at which a field is cut off. Every path fits, and so do the names of some 1,000 policies. */
export const FIELD_LENGTH_MAX: number = 32 * 1024;

const IN_CLEAR: HashRules = {
  hashing: undefined,
  lengthMax: FIELD_LENGTH_MAX,
  clear: [],
  shown: [],
  numbers: () => false,
};

export function field(name: string, value: unknown): string {
  if (!value) return '';
  if (typeof value === 'string') return `,"${name}":${quotedWithin(value, FIELD_LENGTH_MAX)}`;
  if (Array.isArray(value) && value.length === 0) return '';
  return jsonField(name, typeof value === 'object' ? clearJson(value) : JSON.stringify(value));
}

function clearJson(value: object): string {
  const whole = isSmallJson(value, FIELD_LENGTH_MAX) ? JSON.stringify(value) : undefined;
  return whole !== undefined && whole.length <= FIELD_LENGTH_MAX
    ? whole
    : runSync(hashedJson(value, IN_CLEAR));
}

/** A field whose value is already JSON. */
export function jsonField(name: string, json: string): string {
  return json === '' || json === '{}' ? '' : `,"${name}":${json}`;
}

/** A field that is an object of `fields`. Those that may be large come in `more`, which is not copied. */
export function objectField(name: string, fields: string, more = ''): string {
  if (fields === '') return more === '' ? '' : objectField(name, more);
  return `,"${name}":{${fields.slice(1)}${more}}`;
}
