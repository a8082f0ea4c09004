/**
 * Keys as they stand in the table, in the same order. PostgreSQL's texts have no U+0000, so U+0001 begins an escape; and
 * its indexes take no more than 2700 bytes, so a longer key stands as its beginning with a hash behind it. All long keys
 * with one beginning lie side by side; their values begin with the whole key.
 */
import { createHash } from 'node:crypto';
import type { Bytes } from '@holdfast/core/base/bytes';
import { concat, text, utf8 } from '@holdfast/core/base/bytes';
import type { Key } from '@holdfast/core/storage/engine/engine';

/** Code points, of at most four bytes each. */
const SHORT_MAX = 512;
/** Behind U+0001 stands never another one, so a pair is found wherever it is. */
const ZERO = '\u0001\u0002';
const ONE = '\u0001\u0003';
const HASHED = '\u0001\u0004';
const BEHIND_HASHED = '\u0001\u0005';
const LENGTH_BYTES = 4;

function escaped(key: string): string {
  return key.replaceAll('\u0001', ONE).replaceAll('\0', ZERO);
}

/** The beginning of a long key as it stands in the table; undefined for a short one. */
function beginningOf(key: Key): string | undefined {
  if (key.length <= SHORT_MAX) return undefined;
  const points = [...key];
  return points.length <= SHORT_MAX ? undefined : escaped(points.slice(0, SHORT_MAX).join(''));
}

export function storedKey(key: Key): string {
  const beginning = beginningOf(key);
  if (beginning === undefined) return escaped(key);
  return beginning + HASHED + createHash('sha256').update(key).digest('hex');
}

export function storedValue(key: Key, value: Bytes): Bytes {
  if (beginningOf(key) === undefined) return value;
  const name = utf8(key);
  const length = new Uint8Array(LENGTH_BYTES);
  new DataView(length.buffer).setUint32(0, name.length);
  return concat(length, name, value);
}

/** Where a range begins or ends in the table. All keys with the beginning of a long one are within: sort those out. */
export function storedBound(
  key: Key,
  side: 'from' | 'to',
): { readonly text: string; readonly exact: boolean } {
  const beginning = beginningOf(key);
  if (beginning === undefined) return { text: escaped(key), exact: true };
  return { text: beginning + (side === 'from' ? HASHED : BEHIND_HASHED), exact: false };
}

/** What the table says of a row: its key, or the group of long keys to which it belongs. */
export function readKey(stored: string): { readonly key: Key } | { readonly group: Group } {
  if (!stored.includes('\u0001')) return { key: stored };
  const at = stored.indexOf(HASHED);
  if (at !== -1)
    return { group: { from: stored.slice(0, at) + HASHED, to: stored.slice(0, at) + BEHIND_HASHED } };
  return { key: stored.replaceAll(ZERO, '\0').replaceAll(ONE, '\u0001') };
}

/** The rows of all long keys with one beginning: `from` inclusive, `to` exclusive. */
export type Group = { readonly from: string; readonly to: string };

/** Key and value of a row with a long key. */
export function readLongRow(value: Bytes): { readonly key: Key; readonly value: Bytes } {
  const length = new DataView(value.buffer, value.byteOffset).getUint32(0);
  const end = LENGTH_BYTES + length;
  return { key: text(value.subarray(LENGTH_BYTES, end)), value: value.slice(end) };
}
