/**
 * The embedded store as one process has it open. Its commits go into the model of the disk. Every read that no commit overlaps
 * is compared with the model, and so are all rows after a start and at the end of a phase.
 */
import { type Bytes, text } from '@holdfast/core/base/bytes';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import {
  type EngineLimits,
  type Entry,
  type FencingToken,
  type Key,
  NoFreeSpace,
  prefixEnd,
  type Range,
  type SpacePriority,
  type StorageEngine,
  type Write,
} from '@holdfast/core/storage/engine/engine';
import { entriesIn } from '@holdfast/core/storage/engine/memory';
import type { GenerationFolders } from '@holdfast/core/storage/engine/volume';
import type { HeadDocument } from '@holdfast/core/storage/ledger/content';
import type { FolderEngine } from '@holdfast/core/storage/ledger/folder/engine';
import { pagesOf } from '@holdfast/core/storage/ledger/integrity/scan';
import { CURRENT_ROW, GENERATIONS, generationOf, RowKeys } from '@holdfast/core/storage/ledger/layout/rows';
import { HASH_BYTES } from '@holdfast/core/storage/ledger/merkle/trie';
import type { FaultyVolume } from './faulty-volume.ts';
import type { FolderDisk } from './folder-disk.ts';
import type { Process } from './process.ts';
import type { Random } from './random.ts';

type Parts = {
  readonly disk: FolderDisk;
  readonly store: FolderEngine;
  readonly volume: FaultyVolume;
  readonly process: Process;
  readonly random: Random;
  readonly rotten: Set<Key>;
};

export class WatchedEngine implements StorageEngine {
  readonly type = 'sim';
  readonly limits: EngineLimits;
  readonly folders: GenerationFolders;
  /** The commit that is under way. After a failure it stays, until the crash decides its outcome. */
  pending: readonly Write[] | undefined;
  readonly #parts: Parts;
  readonly #commits = new Mutex();
  /** Counts the changes of the model. */
  #version = 0;
  #failure: unknown;

  constructor(parts: Parts) {
    const { store } = parts;
    this.#parts = parts;
    this.limits = store.limits;
    this.folders = {
      ...store.folders,
      openReceived: async (generation) => {
        await store.folders.openReceived(generation);
        await this.#takeCopy(generation);
      },
      drop: (generation) => {
        this.#forget((other) => other === generation);
        return store.folders.drop(generation);
      },
    };
  }

  /** Opening the store has dropped every generation but the current one. */
  async start(): Promise<void> {
    const current = this.#current();
    this.#forget((generation) => generation !== current);
    await this.compare();
  }

  async get(key: Key): Promise<Bytes | undefined> {
    const version = this.#version;
    const found = await this.#parts.store.get(key);
    if (this.#isQuietSince(version) && isExact(key) && !this.#agrees(key, found))
      this.#broke(`a read of ${key} does not give what was committed`);
    return found;
  }

  async range(range: Range): Promise<readonly Entry[]> {
    const { store, disk } = this.#parts;
    const version = this.#version;
    const found = await store.range(range);
    if (!this.#isQuietSince(version) || !range.from.includes('/data/')) return found;
    const expected = entriesIn(disk.rows, range);
    const differs = ({ key, value }: Entry, at: number) =>
      key !== expected[at]?.key || (range.keysOnly !== true && !this.#agrees(key, value));
    if (found.length !== expected.length || found.some(differs))
      this.#broke(`a range from ${range.from} does not give what was committed`);
    return found;
  }

  acquire(): Promise<FencingToken> {
    return this.#parts.store.acquire();
  }

  commit(writes: readonly Write[], fence: FencingToken, need?: SpacePriority): Promise<void> {
    const { disk, store, process, random } = this.#parts;
    const taken = writes.map(({ key, value }) => ({ key, value: value?.slice() }));
    return this.#commits.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      disk.forgetFrame();
      this.pending = taken;
      await store.commit(writes, fence, need).catch((error: unknown) => this.#failed(error));
      this.pending = undefined;
      this.#store(taken);
      // The acknowledgement has its own delay, during which the process may die.
      await new Promise<void>((resolve) => process.after(random.between(0, 0.2), resolve));
    });
  }

  compact(): Promise<boolean> {
    return this.#parts.store.compact();
  }

  close(): Promise<void> {
    return this.#parts.store.close();
  }

  /** Reads the current generation from the store, in no time. Where bits have rotted, the model takes what is there. */
  async compare(): Promise<void> {
    const { volume, disk, rotten } = this.#parts;
    const rows = new RowKeys(this.#current());
    const version = this.#version;
    const { oldest, head } = documentIn<HeadDocument>(disk.rows.get(rows.head));
    const log = Array.from({ length: head.index + 1 - oldest }, (_, i) => rows.logRow(oldest + i));
    const readsLog = !log.some((key) => rotten.has(key));
    volume.isInspected = true;
    try {
      const stored = new Map(await this.#rowsBelow(rows.data));
      for (const [key, value] of readsLog ? await this.#rowsBelow(rows.log, rows.logRow(oldest)) : [])
        if (rows.indexOfLogRow(key) <= head.index) stored.set(key, value);
      for (const key of [rows.head, CURRENT_ROW]) stored.set(key, await this.#parts.store.get(key));
      if (version !== this.#version) return;
      const data = Array.from(disk.rows.entries(rows.data, prefixEnd(rows.data)), ([key]) => key);
      const wrong = [...stored.keys(), ...data, ...(readsLog ? log : [])].find(
        (key) => !this.#agrees(key, stored.get(key)),
      );
      if (wrong !== undefined) this.#broke(`the store does not have ${wrong} as it was committed`);
      for (const [key, value] of stored) if (value && rotten.has(key)) disk.rows.set(key, value);
    } catch (error) {
      this.#broke(`the store cannot be read: ${String(error)}`);
    } finally {
      volume.isInspected = false;
    }
  }

  /** The rows of a file copy come in no commit. R5 compares them with the Merkle root, and R16 with the primary's. */
  async #takeCopy(generation: number): Promise<void> {
    const { volume, disk, process } = this.#parts;
    volume.isInspected = true;
    const copied = await this.#rowsBelow(new RowKeys(generation).data);
    volume.isInspected = false;
    for (const [key, value] of copied) if (value && process.alive) disk.rows.set(key, value);
  }

  async #rowsBelow(prefix: Key, first = prefix): Promise<readonly (readonly [Key, Bytes | undefined])[]> {
    const found: [Key, Bytes][] = [];
    for await (const page of pagesOf(this.#parts.store, prefix, false, first))
      for (const { key, value } of page) found.push([key, value]);
    return found;
  }

  #failed(error: unknown): never {
    const { disk, process } = this.#parts;
    if (error instanceof NoFreeSpace) this.pending = undefined;
    else {
      this.#failure = error;
      if (!(error instanceof Fault && disk.hasFailed))
        this.#broke(`a commit failed by itself: ${String(error)}`);
      disk.fail(process, String(error));
    }
    throw error;
  }

  #forget(isGone: (generation: number | undefined) => boolean): void {
    const all = this.#parts.disk.rows.entries(GENERATIONS, prefixEnd(GENERATIONS));
    const gone = [...all].filter(([key]) => isGone(generationOf(key)));
    if (gone.length > 0) this.#store(gone.map(([key]) => ({ key, value: undefined })));
  }

  #store(writes: readonly Write[]): void {
    const { disk, process, rotten } = this.#parts;
    if (!process.alive) return;
    this.#version += 1;
    for (const { key } of writes) rotten.delete(key);
    disk.store(writes);
  }

  #current(): number {
    return documentIn<{ generation: number }>(this.#parts.disk.rows.get(CURRENT_ROW)).generation;
  }

  #isQuietSince(version: number): boolean {
    return version === this.#version && this.pending === undefined;
  }

  #agrees(key: Key, found: Bytes | undefined): boolean {
    const { disk, rotten } = this.#parts;
    const expected = disk.rows.get(key);
    if (found === undefined || expected === undefined) return found === expected;
    return Buffer.compare(found, expected) === 0 || rotten.has(key);
  }

  #broke(text: string): void {
    if (this.#parts.process.alive) this.#parts.disk.broke(text);
  }
}

/** The store drops log rows outside of the head's bounds earlier than the model does. */
function isExact(key: Key): boolean {
  return !/^g\/\d+\/log\//.test(key);
}

function documentIn<T>(row: Bytes | undefined): T {
  return JSON.parse(text(row?.subarray(HASH_BYTES) ?? new Uint8Array()));
}
