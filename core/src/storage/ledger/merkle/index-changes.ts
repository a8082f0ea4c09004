/**
 * The hashes that one commit removed from the Merkle index and added to it. They are in flat memory, which costs the garbage
 * collector nothing.
 */

import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { slabBytes } from '../../../base/slab.ts';
import type { Key } from '../../engine/engine.ts';
import { ENTRY_BYTES, HASH_BYTES } from './trie.ts';

/** A `sign` of -1 removes the entry. */
export type IndexChange = {
  readonly key: Key;
  readonly sign: 1 | -1;
  readonly keyHash: Bytes;
  readonly valueHash: Bytes;
};

const ENTRIES_MIN = 4;

export class IndexChanges {
  readonly #keys: Key[] = [];
  readonly #signs: (1 | -1)[] = [];
  #entries: Bytes = EMPTY;

  add(key: Key, sign: 1 | -1, keyHash: Bytes, valueHash: Bytes): void {
    const at = this.#keys.length * ENTRY_BYTES;
    if (at === this.#entries.length) {
      const grown = slabBytes(Math.max(ENTRIES_MIN * ENTRY_BYTES, 2 * at));
      grown.set(this.#entries);
      this.#entries = grown;
    }
    this.#entries.set(keyHash, at);
    this.#entries.set(valueHash, at + HASH_BYTES);
    this.#keys.push(key);
    this.#signs.push(sign);
  }

  /** Counts the new entries whose keys match. An overwrite removes the old hash just before, and does not count. */
  created(matches: (key: Key) => boolean): number {
    const keys = this.#keys;
    let count = 0;
    for (const [at, key] of keys.entries())
      if (this.#signs[at] === 1 && (at === 0 || keys[at - 1] !== key) && matches(key)) count += 1;
    return count;
  }

  *[Symbol.iterator](): Generator<IndexChange> {
    for (const [at, key] of this.#keys.entries()) {
      const middle = at * ENTRY_BYTES + HASH_BYTES;
      const keyHash = this.#entries.subarray(middle - HASH_BYTES, middle);
      const valueHash = this.#entries.subarray(middle, middle + HASH_BYTES);
      yield { key, sign: this.#signs[at] ?? 1, keyHash, valueHash };
    }
  }
}
