/**
 * The JSON of audit lines, member by member. Each member begins with its comma, and an empty one is left out, as in Vault.
 * Names are this program's own and need no escape.
 */
import { quoted } from '../../base/json-text.ts';

export function member(name: string, value: unknown): string {
  if (!value) return '';
  if (typeof value === 'string') return `,"${name}":${quoted(value)}`;
  if (Array.isArray(value) && value.length === 0) return '';
  return jsonMember(name, JSON.stringify(value));
}

/** A member whose value is JSON already. */
export function jsonMember(name: string, json: string): string {
  return json === '' || json === '{}' ? '' : `,"${name}":${json}`;
}

/** A member that is an object of `members`. Those that may be large come in `more`, which is not copied. */
export function objectMember(name: string, members: string, more = ''): string {
  if (members === '') return more === '' ? '' : objectMember(name, more);
  return `,"${name}":{${members.slice(1)}${more}}`;
}
