/**
 * A cache of keys that long listings have found in the Merkle index, and that were not written since. It saves lookups, each of
 * which costs a hash and often a page read.
 */
import type { Key } from '../../engine/engine.ts';

/** About 15,000 keys. In the embedded store their strings are shared with the table's cache of keys. */
const BYTES_MAX: number = 2 * 1024 * 1024;
/** Memory of a key, besides its characters. */
const KEY_BYTES = 64;
/** A full cache is cleared after it has refused this many keys. Until then, a larger folder still finds its first keys here. */
const REFUSED_MAX = 200_000;

export class IndexedKeys {
  readonly #keys = new Set<Key>();
  #bytes = 0;
  #refused = 0;

  has(key: Key): boolean {
    return this.#keys.has(key);
  }

  add(key: Key): void {
    if (this.#keys.has(key)) return;
    if (this.#bytes < BYTES_MAX) {
      this.#keys.add(key);
      this.#bytes += KEY_BYTES + key.length;
    } else if (++this.#refused > REFUSED_MAX) this.clear();
  }

  written(keys: readonly Key[]): void {
    if (this.#keys.size === 0) return;
    for (const key of keys) if (this.#keys.delete(key)) this.#bytes -= KEY_BYTES + key.length;
  }

  clear(): void {
    this.#keys.clear();
    this.#bytes = 0;
    this.#refused = 0;
  }
}
