/** Opens a copy of a member's disk with the real embedded store, without faults and in no time. */
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log } from '@holdfast/core/base/env';
import type { LogPosition } from '@holdfast/core/cluster/replica/commit';
import { readApplied } from '@holdfast/core/cluster/replica/local-store';
import { prefixEnd, type StorageEngine } from '@holdfast/core/storage/engine/engine';
import { MemoryDisk } from '@holdfast/core/storage/engine/memory';
import type { SortedMap } from '@holdfast/core/storage/engine/sorted-map';
import { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import type { FolderEnv } from '@holdfast/core/storage/ledger/folder/engine';
import { becomeMemberStore } from '@holdfast/core/storage/ledger/folder/member-store';
import { readPrepared } from '@holdfast/core/storage/ledger/folder/root-rows';
import { openFolderEngine } from '@holdfast/core/storage/ledger/folder/testing/store';
import { pagesOf } from '@holdfast/core/storage/ledger/integrity/scan';
import { readCurrent, readHead } from '@holdfast/core/storage/ledger/layout/generations';
import { GENERATIONS, RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import { simCrypto } from '../crypto.ts';
import type { Data } from './log-disk.ts';

export type Stored = Data & {
  readonly generation: number;
  readonly position: LogPosition;
  /** The ID of the swap whose generation is there too. */
  readonly prepared: string | undefined;
};

const SILENT: Log = { write: () => undefined, named: () => SILENT };

export class Inspector {
  readonly sha256: (message: Bytes) => Bytes;
  readonly #env: FolderEnv;

  constructor(real: boolean) {
    const crypto = simCrypto({ real, random: (length) => new Uint8Array(length), watch: () => undefined });
    this.#env = { crypto, log: SILENT, clock: { now: () => 0, monotonic: () => 0 } };
    this.sha256 = crypto.sha256;
  }

  /** A member's disk with the data of `rows`, or an empty one. */
  async format(rows?: SortedMap<Bytes>): Promise<VolumeDisk> {
    const content = new VolumeDisk();
    content.root = new MemoryDisk(rows?.clone());
    const engine = await openFolderEngine(content, this.#env);
    await becomeMemberStore(engine, await engine.acquire(), this.#env);
    await engine.close();
    for (const [key] of rows?.entries(GENERATIONS, prefixEnd(GENERATIONS)) ?? [])
      content.root.rows.delete(key);
    return content;
  }

  /** Reads the current generation, or the named one. Returns undefined if there is no data. It modifies `content`. */
  async read(content: VolumeDisk, named?: number): Promise<Stored | undefined> {
    const { sha256 } = this;
    const engine = await openFolderEngine(content, this.#env);
    const generation = named ?? (await readCurrent(engine, sha256));
    if (generation === undefined) return undefined;
    const rows = new RowKeys(generation);
    const data = await this.#dataIn(engine, rows);
    if (data.entries.size === 0) return undefined;
    const { position } = await readApplied({ engine, sha256 }, { rows });
    const swap = await readPrepared(engine, sha256);
    const prepared = swap && engine.folders.isOpen(swap.generation) ? swap.id : undefined;
    return { ...data, generation, position, prepared };
  }

  async #dataIn(engine: StorageEngine, rows: RowKeys): Promise<Data> {
    const document = await readHead(engine, rows, this.sha256);
    assert(document !== undefined, 'a generation has a head');
    const [entries, wal] = [new Map<string, Bytes>(), new Map<number, Bytes>()];
    for await (const page of pagesOf(engine, rows.data, false))
      for (const { key, value } of page) entries.set(key.slice(rows.data.length), value);
    for await (const page of pagesOf(engine, rows.log, false, rows.logRow(document.oldest))) {
      for (const { key, value } of page)
        if (rows.indexOfLogRow(key) <= document.head.index) wal.set(rows.indexOfLogRow(key), value);
    }
    return { document, entries, wal };
  }
}
