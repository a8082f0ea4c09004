/**
 * A map from key hash to key, for keys that are not yet in the on-disk pages of the Merkle index. A secondary that is catching up
 * adds a hundred thousand between two checkpoints, so they are in flat memory, where they cost the garbage collector nothing.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { EMPTY } from '../../../base/bytes.ts';
import { compareAt, HASH_BYTES } from '../merkle/trie.ts';
import { withCapacity } from './page.ts';

const SLOTS_MIN = 16;

export class NewKeys {
  /** Each key, preceded by its hash. */
  #bytes: Bytes = EMPTY;
  /** Where each of those begins, and where the next will. */
  readonly #starts = [0];
  /** A hash table with linear probing, at most half full: the number of a key, counted from 1, or 0. */
  #slots = new Uint32Array(SLOTS_MIN);

  add(keyHash: Bytes, key: Bytes): void {
    const slot = this.#slotOf(keyHash, 0);
    if (this.#slots[slot] !== 0) return;
    const count = this.#starts.length;
    const start = this.#starts[count - 1] as number;
    const end = start + HASH_BYTES + key.length;
    this.#bytes = withCapacity(this.#bytes, end);
    this.#bytes.set(keyHash, start);
    this.#bytes.set(key, start + HASH_BYTES);
    this.#starts.push(end);
    this.#slots[slot] = count;
    if (2 * count > this.#slots.length) this.#grow();
  }

  /** Returns the key for the hash at `offset` of `hashes`, as a view. */
  get(hashes: Bytes, offset: number): Bytes | undefined {
    const number = this.#slots[this.#slotOf(hashes, offset)] as number;
    if (number === 0) return undefined;
    return this.#bytes.subarray((this.#starts[number - 1] as number) + HASH_BYTES, this.#starts[number]);
  }

  /** The slot that holds that hash, or where it would be inserted. */
  #slotOf(hashes: Bytes, offset: number): number {
    const mask = this.#slots.length - 1;
    const bits =
      ((hashes[offset] as number) << 16) |
      ((hashes[offset + 1] as number) << 8) |
      (hashes[offset + 2] as number);
    for (let slot = bits & mask; ; slot = (slot + 1) & mask) {
      const number = this.#slots[slot] as number;
      if (number === 0 || compareAt(this.#bytes, this.#starts[number - 1] as number, hashes, offset) === 0)
        return slot;
    }
  }

  #grow(): void {
    this.#slots = new Uint32Array(4 * this.#slots.length);
    for (let number = 1; number < this.#starts.length; number++)
      this.#slots[this.#slotOf(this.#bytes, this.#starts[number - 1] as number)] = number;
  }
}
