/**
 * Builds the JSON of audit lines, field by field. Each field begins with its comma, and an empty one is left out, as in Vault.
 * The names are this program's own and need no escaping.
 */
import { quoted } from '../../base/json-text.ts';

export function field(name: string, value: unknown): string {
  if (!value) return '';
  if (typeof value === 'string') return `,"${name}":${quoted(value)}`;
  if (Array.isArray(value) && value.length === 0) return '';
  return jsonField(name, JSON.stringify(value));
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
