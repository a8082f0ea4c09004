/**
 * Manages the generations of a ledger in one engine. A generation is one complete copy of the data. One row names the current
 * one, so that changing it is one commit; every other generation is staged (being filled to replace it) or obsolete, and obsolete
 * ones are deleted in small steps. A generation is live while it is current or staged. Its head row stores its WAL position and
 * Merkle roots.
 */

import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  DamagedData,
  type FencingToken,
  type Key,
  NoFreeSpace,
  prefixEnd,
  type SpacePriority,
  type StorageEngine,
  type Write,
} from '../../engine/engine.ts';
import { type Content, emptyContent, featuresIn, type HeadDocument, headRow, rootsOf } from '../content.ts';
import type { LedgerEnv } from '../env.ts';
import { EPOCHS_KEY, storedEpochs } from '../epochs.ts';
import { assertSupported } from '../features.ts';
import type { BackingOf, Generation, IndexStore, LoadedIndex } from '../merkle/index-store.ts';
import type { Layout } from './layout.ts';
import {
  COPY_ROW,
  CURRENT_ROW,
  decodeDocument,
  encodeDocument,
  GENERATIONS,
  generationOf,
  RowKeys,
} from './rows.ts';

const FORMAT = 1;
/** In place of a format number, once the data is in a Raft cluster. Earlier versions name it when they refuse to start. */
const MOVED_TO_RAFT = 'raft-cluster';

/** An opened generation. `staleIndex` means that the stored form of its index must be rewritten. */
export type LoadedGeneration<Index extends IndexStore> = Generation<Index> & { readonly staleIndex: boolean };

export class Generations<Index extends IndexStore = IndexStore> {
  readonly layout: Layout<Index>;
  /** `sweep` leaves these alone, also when they are abandoned. */
  isPinned: (generation: number) => boolean = () => false;
  readonly #engine: StorageEngine;
  /** Undefined while another node writes. */
  #fence: FencingToken | undefined;
  readonly #env: LedgerEnv;
  readonly #sha256 = (message: Bytes): Bytes => this.#env.crypto.sha256(message);
  readonly #live = new Set<number>();
  /** Generations whose deletion has begun, and has not succeeded yet. */
  readonly #dropping = new Set<number>();
  #last = 0;

  constructor(layout: Layout<Index>, fence: FencingToken | undefined, env: LedgerEnv) {
    this.layout = layout;
    this.#engine = layout.engine;
    this.#fence = fence;
    this.#env = env;
  }

  /** Makes this node the writer, with the engine's fencing token. */
  begin(fence: FencingToken): void {
    this.#fence = fence;
  }

  /** The current generation with its index; a new and empty one when the engine is empty. */
  async open(): Promise<LoadedGeneration<Index>> {
    await this.#findLast();
    const generation = await readCurrent(this.#engine, this.#sha256);
    if (generation === undefined) {
      if ((await this.#engine.get(COPY_ROW)) !== undefined) {
        throw new Fault('a copy into this storage has not finished: run "operator migrate" again');
      }
      if (this.#last > 0) throw new Fault('the row that names the current generation is missing');
      const content = this.reserve();
      await this.#commit([this.pointerTo(content), headRow(content, this.#sha256)]);
      return { content, index: this.layout.indexOf(content.rows, this.#env), staleIndex: false };
    }
    this.#live.add(generation);
    return this.load(generation);
  }

  /**
   * Loads a complete generation. Its head gets the Merkle roots of the stored data, so that after a loss peers see that theirs
   * differ.
   */
  async load(generation: number): Promise<LoadedGeneration<Index>> {
    const stored = await this.#withoutTries(new RowKeys(generation));
    const index = this.layout.indexOf(stored.rows, this.#env);
    const { tries, isStale }: LoadedIndex<BackingOf<Index>> = await index.load(stored);
    const head = { ...stored.head, ...rootsOf(tries.shared, tries.local, this.#sha256) };
    const damaged = stored.damaged || head.root !== stored.head.root;
    return { content: { ...stored, ...tries, head, damaged }, index, staleIndex: isStale };
  }

  /** Closes the index of a generation, and abandons it. */
  async release({ content, index }: Generation<Index>): Promise<void> {
    await index.close();
    this.abandon(content.rows.generation);
  }

  /** Continues with `generation`, whose content is already known. */
  async resume(generation: number): Promise<void> {
    this.#live.add(generation);
    await this.#findLast();
  }

  /** Creates a generation with only its head row. `content` comes from `reserve`. */
  async create(content: Content<'memory'> = this.reserve()): Promise<Generation<Index>> {
    await this.#commit([headRow(content, this.#sha256)]).catch(async (error: unknown) => {
      if (error instanceof NoFreeSpace) await this.#engine.folders?.drop(content.rows.generation);
      throw error;
    });
    return { content, index: this.layout.indexOf(content.rows, this.#env) };
  }

  /** The write that makes a generation the current one. */
  pointerTo(content: Content): Write {
    return pointerTo(content.rows.generation, this.#sha256);
  }

  /** From now on `sweep` may delete this generation. */
  abandon(generation: number): void {
    this.#live.delete(generation);
  }

  /** Whether the disk has a staged, prepared or obsolete generation beside the current one. */
  hasOtherFolders(): boolean {
    return this.#dropping.size > 0 || (this.#engine.folders?.list().length ?? 0) > 1;
  }

  /** Deletes a folder, or one batch of rows, of a generation that is not live. Returns whether there may be more. */
  async sweep(): Promise<boolean> {
    for (const [row, generation] of await this.#others()) {
      if (this.#live.has(generation) || this.isPinned(generation)) continue;
      this.#dropping.add(generation);
      await this.layout.drop(new RowKeys(generation), row, (writes) => this.#commit(writes, 'urgent'));
      this.#dropping.delete(generation);
      return true;
    }
    return false;
  }

  async #commit(writes: readonly Write[], need?: SpacePriority): Promise<void> {
    assert(this.#fence !== undefined, 'only the writer changes generations');
    await this.#engine.commit(writes, this.#fence, need);
  }

  /** A new generation that has no rows yet. */
  reserve(): Content<'memory'> {
    this.#last += 1;
    this.#live.add(this.#last);
    return emptyContent(this.#last, this.#sha256);
  }

  /** The first row of each generation that is not live. No range covers a live one, because etcd would count all its rows. */
  async #others(): Promise<readonly (readonly [Key, number])[]> {
    // A range would fail in a damaged folder.
    const folders = this.#engine.folders?.list().filter((generation) => !this.#live.has(generation));
    if (folders !== undefined)
      return folders.map((generation) => [new RowKeys(generation).prefix, generation]);
    const found: (readonly [Key, number])[] = [];
    const live = [...this.#live].map((generation) => new RowKeys(generation).prefix).sort();
    let from = GENERATIONS;
    for (const to of [...live, prefixEnd(GENERATIONS)]) {
      found.push(...(await this.#firstRows(from, to)));
      from = prefixEnd(to);
    }
    return found;
  }

  async #firstRows(first: Key, to: Key): Promise<readonly (readonly [Key, number])[]> {
    const found: [Key, number][] = [];
    for (let from = first; from < to;) {
      const [entry] = await this.#engine.range({ from, to, limit: 1, keysOnly: true });
      if (entry === undefined) break;
      const generation = generationOfRow(entry.key);
      found.push([entry.key, generation]);
      from = prefixEnd(new RowKeys(generation).prefix);
    }
    return found;
  }

  async #findLast(): Promise<void> {
    const others = (await this.#others()).map(([, generation]) => generation);
    this.#last = Math.max(this.#last, ...this.#live, ...others);
  }

  async #withoutTries(rows: RowKeys): Promise<Content> {
    const sha256 = this.#sha256;
    const document = await readHead(this.#engine, rows, sha256);
    if (document === undefined) throw new DamagedData('the head row of the current generation is missing');
    const { head, repairing, damaged } = document;
    const oldest = await this.layout.oldestOf(rows, document);
    const stored = await this.#engine.get(rows.dataRow(EPOCHS_KEY));
    const epochs = stored === undefined ? [] : storedEpochs(stored);
    const features = featuresIn(document);
    const empty = emptyContent(rows.generation, sha256);
    return { ...empty, head, oldest, repairing, damaged, epochs, features };
  }
}

/** Deletes every generation, while no ledger is open. Returns whether there were any. */
export async function deleteGenerations(
  layout: Layout,
  commit: (writes: readonly Write[]) => Promise<void>,
): Promise<boolean> {
  for (let from = GENERATIONS; ;) {
    const [first] = await layout.engine.range({ from, to: prefixEnd(GENERATIONS), limit: 1, keysOnly: true });
    if (first === undefined) return from !== GENERATIONS;
    await layout.drop(new RowKeys(generationOfRow(first.key)), first.key, commit);
    from = first.key;
  }
}

/** Returns the write that makes `generation` the current one. */
export function pointerTo(generation: number, sha256: (message: Bytes) => Bytes): Write {
  return { key: CURRENT_ROW, value: encodeDocument({ format: FORMAT, generation }, sha256) };
}

/** Number of the current generation; undefined in an empty engine. */
export async function readCurrent(
  engine: Pick<StorageEngine, 'get'>,
  sha256: (message: Bytes) => Bytes,
): Promise<number | undefined> {
  const row = await engine.get(CURRENT_ROW);
  if (row === undefined) return undefined;
  const { format, generation } = decodeDocument(CURRENT_ROW, row, sha256) as {
    format: number | string;
    generation: number;
  };
  if (format === MOVED_TO_RAFT) {
    throw new Fault(
      'this directory belongs to a member of a Raft cluster: only a server with storage "raft" opens it',
    );
  }
  if (format !== FORMAT) throw new Fault(`the data has format ${format}, which this version cannot read`);
  return generation;
}

/** Returns the write that marks an engine as moved to Raft. No ledger opens in it afterwards. */
export function movedToRaft(sha256: (message: Bytes) => Bytes): Write {
  return { key: CURRENT_ROW, value: encodeDocument({ format: MOVED_TO_RAFT }, sha256) };
}

export async function isMovedToRaft(
  engine: Pick<StorageEngine, 'get'>,
  sha256: (message: Bytes) => Bytes,
): Promise<boolean> {
  const row = await engine.get(CURRENT_ROW);
  return (
    row !== undefined &&
    (decodeDocument(CURRENT_ROW, row, sha256) as { format: unknown }).format === MOVED_TO_RAFT
  );
}

/** Reads the head row of a generation. Undefined if it is missing. Throws Fault for a format or feature that this version lacks. */
export async function readHead(
  engine: Pick<StorageEngine, 'get'>,
  rows: RowKeys,
  sha256: (message: Bytes) => Bytes,
): Promise<HeadDocument | undefined> {
  const row = await engine.get(rows.head);
  if (row === undefined) return undefined;
  const document = decodeDocument('head', row, sha256) as HeadDocument;
  if (String(document.format).split('+')[0] !== String(FORMAT)) {
    throw new Fault(`the ledger has format ${document.format}, which this version cannot read`);
  }
  assertSupported(featuresIn(document));
  return document;
}

function generationOfRow(row: Key): number {
  const generation = generationOf(row);
  if (generation === undefined) throw new Fault('the storage contains rows that do not belong to a ledger');
  return generation;
}
