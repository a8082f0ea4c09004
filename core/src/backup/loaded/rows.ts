/**
 * The data of a loaded snapshot (a backup that is open read-only beside the live data), still encrypted: the entries of the full
 * backup in a spool, which is a sorted temporary file, and an overlay with the changes of its WAL entries, in a scratch storage.
 *
 * There is no Merkle index, which is most of the cost of a restore. The sealed checksums authenticate each file, the hash chain
 * joins the files, and the barrier authenticates each entry when it is read.
 */

import { type Bytes, EMPTY } from '../../base/bytes.ts';
import type { Signal } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import {
  type Entry,
  type FencingToken,
  isWithin,
  type Key,
  keyAfter,
  type Range,
  type StorageEngine,
  type Write,
} from '../../storage/engine/engine.ts';
import { compareKeys } from '../../storage/engine/key-order.ts';
import type { BackupEdge } from '../deps.ts';
import { Spool } from '../spool.ts';

export type Sizes = { readonly entryBytes: number; readonly changeBytes: number };

export const UNLOADED = 'the snapshot was unloaded';

const FLUSH_ROWS_MAX = 512;
const FLUSH_BYTES_MAX = 1024 * 1024;
const CHANGES_PAGE = 256;

export class Rows {
  readonly spool: Spool;
  /** The overlay. No stored value is empty, so an empty one marks a deletion. */
  readonly #changes: StorageEngine;
  readonly #fence: FencingToken;
  readonly #signal: Signal;
  readonly #unwritten = new Map<Key, Bytes>();
  #unwrittenBytes = 0;

  private constructor(spool: Spool, changes: StorageEngine, fence: FencingToken, signal: Signal) {
    this.spool = spool;
    this.#changes = changes;
    this.#fence = fence;
    this.#signal = signal;
  }

  /** Runs `work` with empty rows, which are deleted when it ends. */
  static async during(
    edge: BackupEdge,
    sizes: Sizes,
    signal: Signal,
    work: (rows: Rows) => Promise<void>,
  ): Promise<void> {
    const file = await edge.scratchFile(sizes.entryBytes);
    try {
      const storage = await edge.scratch(sizes.changeBytes, 'rows');
      try {
        await work(new Rows(new Spool(file), storage.engine, await storage.engine.acquire(), signal));
      } finally {
        await storage.discard();
      }
    } finally {
      await file.discard();
    }
  }

  /** Buffers writes to the overlay. Reads see them after `flush`. */
  async change(writes: readonly Write[]): Promise<void> {
    for (const { key, value = EMPTY } of writes) {
      if (key === '') throw badRequest('the snapshot is damaged: an entry has no key');
      this.#unwritten.set(key, value);
      this.#unwrittenBytes += key.length + value.length;
      if (this.#unwritten.size >= FLUSH_ROWS_MAX || this.#unwrittenBytes >= FLUSH_BYTES_MAX)
        await this.flush();
    }
  }

  async flush(): Promise<void> {
    const writes = [...this.#unwritten].map(([key, value]) => ({ key, value }));
    this.#unwritten.clear();
    this.#unwrittenBytes = 0;
    if (writes.length > 0) await this.#loaded(() => this.#changes.commit(writes, this.#fence));
  }

  get(key: Key): Promise<Bytes | undefined> {
    return this.#loaded(async () => {
      const value = (await this.#changes.get(key)) ?? this.spool.get(key);
      return value?.length === 0 ? undefined : value;
    });
  }

  /** Reads a range. It returns fewer than `limit` entries only at the end. */
  range(range: Pick<Range, 'from' | 'to' | 'limit' | 'keysOnly'>): Promise<readonly Entry[]> {
    return this.#loaded(async () => {
      const found: Entry[] = [];
      const take = (key: Key, value: Bytes) => {
        if (value.length > 0 && found.length < range.limit)
          found.push({ key, value: range.keysOnly ? EMPTY : value });
      };
      const spooled = this.spool.scan('', range.from);
      let next = spooled.next().value;
      const takeSpooled = (to: Key | undefined) => {
        for (
          ;
          next && found.length < range.limit && isWithin(next.name, { from: '', to });
          next = spooled.next().value
        )
          take(next.name, next.value);
      };
      const page = { ...range, keysOnly: false, limit: CHANGES_PAGE, bytesMax: FLUSH_BYTES_MAX };
      while (found.length < range.limit && (range.to === undefined || compareKeys(page.from, range.to) < 0)) {
        const changes = await this.#changes.range(page);
        if (changes.length === 0) break;
        for (const { key, value } of changes) {
          takeSpooled(key);
          if (next?.name === key) next = spooled.next().value;
          take(key, value);
          page.from = keyAfter(key);
        }
      }
      takeSpooled(range.to);
      return found;
    });
  }

  /** Runs `work`, and turns its failure into Refusal 400 after an unload, which closes the storage while readers use it. */
  async #loaded<T>(work: () => Promise<T>): Promise<T> {
    if (this.#signal.aborted) throw badRequest(UNLOADED);
    try {
      return await work();
    } catch (error) {
      throw this.#signal.aborted ? badRequest(UNLOADED) : error;
    }
  }
}
