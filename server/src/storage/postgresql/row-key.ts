/**
 * Encodes keys for the table, preserving their order. PostgreSQL's text has no U+0000, so U+0001 begins an escape. Its indexes
 * accept at most 2700 bytes, so a longer key is stored as its prefix followed by a hash. All long keys with one prefix are
 * adjacent, and their values begin with the full key.
 */
import { createHash } from 'node:crypto';
import type { Bytes } from '@holdfast/core/base/bytes';
import { concat, text, utf8 } from '@holdfast/core/base/bytes';
import type { Key } from '@holdfast/core/storage/engine/engine';

/** The longest key that is stored in full, in code points of at most four bytes each. */
const SHORT_MAX = 512;
/** U+0001 is never followed by another U+0001, so an escape is recognized at any position. */
const ZERO = '\u0001\u0002';
const ONE = '\u0001\u0003';
const HASHED = '\u0001\u0004';
const AFTER_HASHED = '\u0001\u0005';
const LENGTH_BYTES = 4;

function escaped(key: string): string {
  return key.replaceAll('\u0001', ONE).replaceAll('\0', ZERO);
}

/** The stored prefix of a long key. Undefined for a short key. */
function prefixOf(key: Key): string | undefined {
  if (key.length <= SHORT_MAX) return undefined;
  const points = [...key];
  return points.length <= SHORT_MAX ? undefined : escaped(points.slice(0, SHORT_MAX).join(''));
}

export function storedKey(key: Key): string {
  const prefix = prefixOf(key);
  if (prefix === undefined) return escaped(key);
  return prefix + HASHED + createHash('sha256').update(key).digest('hex');
}

export function storedValue(key: Key, value: Bytes): Bytes {
  if (prefixOf(key) === undefined) return value;
  const name = utf8(key);
  const length = new Uint8Array(LENGTH_BYTES);
  new DataView(length.buffer).setUint32(0, name.length);
  return concat(length, name, value);
}

/** Encodes a bound of a range. The bound of a long key includes all keys with its prefix, which the caller has to filter. */
export function storedBound(
  key: Key,
  side: 'from' | 'to',
): { readonly text: string; readonly exact: boolean } {
  const prefix = prefixOf(key);
  if (prefix === undefined) return { text: escaped(key), exact: true };
  return { text: prefix + (side === 'from' ? HASHED : AFTER_HASHED), exact: false };
}

/** Decodes a stored key: to the row's key, or to the group of long keys that the row belongs to. */
export function readKey(stored: string): { readonly key: Key } | { readonly group: Group } {
  if (!stored.includes('\u0001')) return { key: stored };
  const at = stored.indexOf(HASHED);
  if (at !== -1)
    return { group: { from: stored.slice(0, at) + HASHED, to: stored.slice(0, at) + AFTER_HASHED } };
  return { key: stored.replaceAll(ZERO, '\0').replaceAll(ONE, '\u0001') };
}

/** The rows of all long keys with one prefix: `from` inclusive, `to` exclusive. */
export type Group = { readonly from: string; readonly to: string };

/** Key and value of a row with a long key. */
export function readLongRow(value: Bytes): { readonly key: Key; readonly value: Bytes } {
  const length = new DataView(value.buffer, value.byteOffset).getUint32(0);
  const end = LENGTH_BYTES + length;
  return { key: text(value.subarray(LENGTH_BYTES, end)), value: value.slice(end) };
}
