/**
 * The admission policy of a well-filled cache: it admits only entries that are missed twice within a short time. Under random
 * reads of a large store, any other entry would displace one that is in use, and cost the garbage collector more than its read
 * did.
 */

/** One in this many misses is admitted anyway: two keys that share a slot and alternate would otherwise keep each other out. */
const MISSES_PER_ADMISSION = 61;

export class CacheAdmission {
  readonly #missed: Int32Array;
  #misses = 0;

  /** It remembers about `slots` misses. A set of keys that is much larger enters the cache only slowly. */
  constructor(slots: number) {
    this.#missed = new Int32Array(slots);
  }

  /** Records a miss of `key`, and returns whether to cache it. */
  admits(key: string): boolean {
    // FNV-1a. A collision only admits an entry early.
    let hash = 0x811c9dc5 | 0;
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
    const slot = ((hash ^ (hash >>> 16)) >>> 0) % this.#missed.length;
    const isRepeated = this.#missed[slot] === hash;
    this.#missed[slot] = hash;
    this.#misses = (this.#misses + 1) % MISSES_PER_ADMISSION;
    return isRepeated || this.#misses === 0;
  }
}
