/**
 * What this node wrote last below own/. No record tells of it, so when a database fails over and lacks the last commits it
 * can be put back from here only.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { OWN_MEMORY_BYTES_MAX } from '../../../base/limits.ts';
import type { Key } from '../../engine/engine.ts';

export class OwnMemory {
  readonly #bytesMax: number;
  readonly #writes = new Map<Key, Bytes | undefined>();
  #bytes = 0;

  constructor(bytesMax: number = OWN_MEMORY_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  note(writes: ReadonlyMap<Key, Bytes | undefined>): void {
    for (const [key, value] of writes) {
      this.#forget(key);
      // A value may be a piece of a slab.
      this.#writes.set(key, value?.slice());
      this.#bytes += sizeOf(key, value);
    }
    for (const [oldest] of this.#writes) {
      if (this.#bytes <= this.#bytesMax) return;
      this.#forget(oldest);
    }
  }

  clear(): void {
    this.#writes.clear();
    this.#bytes = 0;
  }

  /** The newest value of each key; undefined for one that was deleted. */
  all(): readonly (readonly [Key, Bytes | undefined])[] {
    return [...this.#writes];
  }

  #forget(key: Key): void {
    if (!this.#writes.has(key)) return;
    this.#bytes -= sizeOf(key, this.#writes.get(key));
    this.#writes.delete(key);
  }
}

function sizeOf(key: Key, value: Bytes | undefined): number {
  return key.length + (value?.length ?? 0);
}
