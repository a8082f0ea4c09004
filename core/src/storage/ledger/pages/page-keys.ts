/**
 * Supplies the keys for pages of the Merkle index that are being written, because a trie has only their hashes. `entries` are
 * packed pairs of key hash and value hash.
 */

import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import type { Pace } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { ENTRY_BYTES } from '../merkle/trie.ts';
import { PageCursor, type PageEncoder } from './page.ts';
import { type Pages, STEP_PAGES } from './pages.ts';

/** Adds the keys of one page's entries. */
export type KeyWriter = (entries: Bytes, encoder: PageEncoder) => void;

/** Gets the entries of the next pages, in the order of their key hashes. The writer is then called for each of these in turn. */
export type PageKeys = (pages: readonly Bytes[], pace: Pace) => Promise<KeyWriter>;

/** Returns the keys of one page's entries. It is called in the order of the key hashes. */
export type KeySource = (entries: Bytes) => Promise<readonly Bytes[]>;

/** Takes the keys of each page from `keysOf`. */
export function listedKeys(keysOf: KeySource): PageKeys {
  return async (pages, pace) => {
    const lists: (readonly Bytes[])[] = [];
    for (const entries of pages) if (lists.push(await keysOf(entries)) % STEP_PAGES === 0) await pace();
    return (_, encoder) => {
      for (const key of lists.shift() ?? []) encoder.addKey(key);
    };
  };
}

/** Takes each key from the old page of its entry, or from `newKey`. The old pages may have another depth. */
export function keptKeys(
  old: Pages | undefined,
  newKey: (hashes: Bytes, offset: number) => Bytes | undefined,
): PageKeys {
  const cursor = new PageCursor();
  const slotOf = (entries: Bytes, at: number) => old?.directory.slotOf(entries, at) ?? 0;
  const buffer = { bytes: EMPTY };
  return async (pages) => {
    let current = -1;
    const slots: number[] = [];
    for (const entries of pages) {
      const first = Math.max(slotOf(entries, 0), (slots.at(-1) ?? -1) + 1);
      for (let slot = first; slot <= slotOf(entries, entries.length - ENTRY_BYTES); slot++) slots.push(slot);
    }
    const stored = await old?.readPages(slots, buffer);
    return (entries, encoder) => {
      for (let at = 0; at < entries.length; at += ENTRY_BYTES) {
        if (slotOf(entries, at) !== current) {
          current = slotOf(entries, at);
          old?.open(cursor, current, stored?.get(current));
        }
        if (cursor.seek(entries, at)) at += (cursor.copyKeys(entries, at, encoder) - 1) * ENTRY_BYTES;
        else encoder.addKey(newKey(entries, at) ?? noKey());
      }
    };
  };
}

function noKey(): never {
  throw new Fault('the Merkle tree has an entry without a key');
}
