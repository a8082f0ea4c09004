/**
 * A page of the Merkle index: the entries whose key hashes begin alike, and behind them their keys, in the same order.
 *
 *   entries, 64 bytes each | per key: 2 bytes shared with the one before, 2 bytes length, the rest | 4 bytes checksum of the keys
 *
 * The directory has the checksum of the entries, so a lookup reads no key.
 */
import { brief } from '../../base/brief.ts';
import { type Bytes, EMPTY } from '../../base/bytes.ts';
import { ENTRY_BYTES } from '../trie.ts';

type Checksum = (bytes: Bytes) => number;

export function encodePage(entries: Bytes, keys: readonly Bytes[], checksum: Checksum): Bytes {
  const page = brief(keys.reduce((sum, key) => sum + 4 + key.length, entries.length + 4));
  page.set(entries);
  let at = entries.length;
  let before = EMPTY;
  for (const key of keys) {
    let shared = 0;
    while (shared < key.length && key[shared] === before[shared]) shared += 1;
    const rest = key.length - shared;
    page[at++] = shared >> 8;
    page[at++] = shared;
    page[at++] = rest >> 8;
    page[at++] = rest;
    for (let i = shared; i < key.length; i++) page[at++] = key[i] as number;
    before = key;
  }
  new DataView(page.buffer, page.byteOffset).setUint32(at, checksum(page.subarray(entries.length, at)));
  return page.subarray(0, at + 4);
}

/** The keys of a page with `count` entries; undefined when they are damaged. */
export function keysIn(page: Bytes, count: number, checksum: Checksum): readonly Bytes[] | undefined {
  const view = new DataView(page.buffer, page.byteOffset, page.length);
  let at = count * ENTRY_BYTES;
  if (page.length < at + 4 || checksum(page.subarray(at, -4)) !== view.getUint32(page.length - 4))
    return undefined;
  const keys: Bytes[] = [];
  let before = EMPTY;
  while (keys.length < count && at + 8 <= page.length) {
    const [shared, rest] = [view.getUint16(at), view.getUint16(at + 2)];
    const key = brief(shared + rest);
    at += 4;
    for (let i = 0; i < shared; i++) key[i] = before[i] as number;
    for (let i = shared; i < key.length; i++) key[i] = page[at++] as number;
    keys.push(key);
    before = key;
  }
  return keys.length === count ? keys : undefined;
}
