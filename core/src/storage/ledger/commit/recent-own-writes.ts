/**
 * Remembers this node's latest writes below `own/`, the prefix of unreplicated entries. They are in no WAL entry, so if a
 * database fails over and loses its last commits, they can be put back only from here.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { OWN_MEMORY_BYTES_MAX } from '../../../base/limits.ts';
import type { Key } from '../../engine/engine.ts';

export class RecentOwnWrites {
  readonly #bytesMax: number;
  readonly #writes = new Map<Key, Bytes | undefined>();
  #bytes = 0;

  constructor(bytesMax: number = OWN_MEMORY_BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  note(writes: ReadonlyMap<Key, Bytes | undefined>): void {
    for (const [key, value] of writes) {
      this.#forget(key);
      // Copy the value, which may be part of a shared slab.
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
