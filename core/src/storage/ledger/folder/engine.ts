/**
 * The embedded store. It has the ledger's rows, except those of the Merkle index, which the ledger keeps in pages beside them.
 * Each generation, a complete copy of the data, is a folder. The few other rows are in a small engine of their own, the root. Its
 * row `current` names the generation in use. A member is a node of a Raft cluster; it may also have a prepared generation, which
 * is about to replace the current one.
 *
 * A commit is atomic within one generation, and within the root. Its row `current` names the generation in use. A member is a
 * node of a Raft cluster; it may also have a prepared generation, which is about to replace the current one. One that writes both
 * writes the generation first.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { Mutex } from '../../../base/mutex.ts';
import { Fault } from '../../../base/refusal.ts';
import {
  assertBatch,
  assertRange,
  DamagedData,
  type EngineLimits,
  type Entry,
  FencedError,
  type FencingToken,
  type Key,
  NoFreeSpace,
  prefixEnd,
  type Range,
  type SpacePriority,
  type StorageEngine,
  type Write,
} from '../../engine/engine.ts';
import { type GenerationFolders, LostFile, type Volume } from '../../engine/volume.ts';
import { emptyContent, headRow } from '../content.ts';
import type { LedgerEnv } from '../env.ts';
import { isMovedToRaft, pointerTo, readCurrent } from '../layout/generations.ts';
import { CURRENT_ROW, GENERATIONS, generationOf, RowKeys } from '../layout/rows.ts';
import {
  EXPORTS_FOLDER,
  GENERATIONS_FOLDER,
  GenerationStore,
  pathOf,
  type StoreHome,
  unlessNoFreeSpace,
} from './generation-store.ts';
import { formatMarker, MEMBER_ROW, PREPARED_ROW, readPrepared, rootRow } from './root-rows.ts';
import { rangeOver } from './sections.ts';

export type FolderEnv = Pick<LedgerEnv, 'crypto' | 'log' | 'clock' | 'timers'>;

export class FolderEngine implements StorageEngine {
  readonly type: string;
  readonly limits: EngineLimits;
  readonly folders: GenerationFolders;
  readonly #root: StorageEngine;
  readonly #volume: Volume;
  readonly #env: FolderEnv;
  readonly #stores = new Map<number, GenerationStore>();
  /** Why a Raft member could not open these generations. Any use of one fails with that error. */
  readonly #lost = new Map<number, unknown>();
  /** After `setAside`: the generation that the root still names, and the `current` row that readers get instead. */
  #aside: { readonly generation: number; readonly pointer: Bytes | undefined } | undefined;
  #home: StoreHome;
  readonly #sha256 = (message: Bytes): Bytes => this.#env.crypto.sha256(message);
  readonly #commits = new Mutex();
  /** Also the fence of the root engine. */
  #fence: FencingToken | undefined;
  #failure: unknown;
  /** Why writing has stopped for now. */
  #stopped: string | undefined;

  private constructor(root: StorageEngine, volume: Volume, env: FolderEnv) {
    this.type = root.type;
    this.limits = root.limits;
    this.#root = root;
    this.#volume = volume;
    this.#env = env;
    this.#home = { volume, log: env.log, isMember: false };
    this.folders = {
      volume,
      of: (generation) => this.storeOf(generation),
      list: () => [...this.#stores.keys()],
      isOpen: (generation) => this.#stores.has(generation),
      hasFreeSpace: async (bytes) => (await [...this.#stores.values()][0]?.hasFreeSpace(bytes)) ?? true,
      checkFreeSpace: (generation, bytes, need) => this.#checkFreeSpace(generation, bytes, need),
      sync: (generation) => this.storeOf(generation).sync(),
      openReceived: async (generation) => {
        this.#stores.set(generation, await GenerationStore.around(this.#home, generation));
      },
      openCopied: (generation) => this.#openCopied(generation),
      setAside: () => this.#commits.run(() => this.#setAside()),
      drop: (generation) => this.#drop(generation),
      dropAll: () => this.#dropAll(),
    };
  }

  /** `root` must have the current format (`conversion.ts`). The caller owns it until this resolves. */
  static async open(root: StorageEngine, volume: Volume, env: FolderEnv): Promise<FolderEngine> {
    const engine = new FolderEngine(root, volume, env);
    try {
      await engine.#openGenerations();
      return engine;
    } catch (error) {
      await engine.#closeStores(false);
      throw error;
    }
  }

  get isMember(): boolean {
    return this.#home.isMember;
  }

  async #openGenerations(): Promise<void> {
    this.#home = { ...this.#home, isMember: (await this.get(MEMBER_ROW)) !== undefined };
    const isMoved = await isMovedToRaft(this, this.#sha256);
    const current = isMoved ? undefined : await readCurrent(this, this.#sha256);
    const kept = new Set([current, (await readPrepared(this, this.#sha256))?.generation]);
    await this.#volume.makeFolder(GENERATIONS_FOLDER);
    await this.#volume.remove(EXPORTS_FOLDER);
    for (const generation of kept) if (generation !== undefined) await this.#openComplete(generation);
    for (const generation of await this.#onDisk()) {
      if (kept.has(generation)) continue;
      // If there is no current generation, this is a copy that will resume, or data whose root was lost.
      if (current === undefined && !isMoved && !this.isMember && (await this.#openIfUsed(generation)))
        continue;
      await this.#drop(generation);
    }
  }

  async #onDisk(): Promise<readonly number[]> {
    return (await this.#volume.list(GENERATIONS_FOLDER)).filter((name) => /^\d+$/.test(name)).map(Number);
  }

  async #openComplete(generation: number): Promise<void> {
    try {
      this.#stores.set(generation, await GenerationStore.openCurrent(this.#home, generation));
    } catch (error) {
      if (!(this.isMember && error instanceof DamagedData)) throw error;
      this.#lost.set(generation, withoutAdvice(error));
    }
  }

  async #openCopied(generation: number): Promise<void> {
    const store = await GenerationStore.open(this.#home, generation).catch((error: unknown) => {
      throw withoutAdvice(error);
    });
    if (store === undefined) throw new Fault('the copied files have no checkpoint');
    this.#stores.set(generation, store);
  }

  /**
   * Closes a member's damaged generation, and continues with an empty one. The root stays as it is, so the next start deletes the
   * empty generation and tries the damaged one again.
   */
  async #setAside(): Promise<void> {
    const generation = await readCurrent(this, this.#sha256);
    assert(this.isMember && generation !== undefined, 'only a member can replace its data');
    const empty = emptyContent(Math.max(generation, ...this.#stores.keys()) + 1, this.#sha256);
    await this.#commitToGeneration([headRow(empty, this.#sha256)], 'urgent');
    const pointer = pointerTo(empty.rows.generation, this.#sha256).value;
    this.#aside = { generation: this.#aside?.generation ?? generation, pointer };
    await this.#closeStore(generation);
  }

  async #openIfUsed(generation: number): Promise<boolean> {
    const store = await GenerationStore.open(this.#home, generation);
    if (store === undefined) return false;
    this.#stores.set(generation, store);
    const { data } = new RowKeys(generation);
    return (await store.range({ from: data, to: prefixEnd(data), limit: 1, keysOnly: true })).length > 0;
  }

  /** Returns the store of an open generation. */
  storeOf(generation: number): GenerationStore {
    const store = this.#storeIfAny(generation);
    assert(store !== undefined, 'the generation has had a commit');
    return store;
  }

  get(key: Key): Promise<Bytes | undefined> {
    const generation = generationOf(key);
    if (this.#aside !== undefined && key === CURRENT_ROW) return Promise.resolve(this.#aside.pointer);
    if (generation === undefined) return this.#root.get(rootRow(key));
    return this.#read(generation, (store) => store.get(key), undefined);
  }

  /** Ranges cover only the rows of generations. */
  async range(range: Range): Promise<readonly Entry[]> {
    assertRange(range, this.limits);
    assert(range.from.startsWith(GENERATIONS), 'a range of the embedded store begins in a generation');
    const sections = [...this.#stores.keys()].map((generation) => ({
      prefix: `${GENERATIONS}${generation}/`,
      read: (part: Range) => this.#read(generation, (store) => store.range(part), []),
    }));
    return rangeOver(
      sections.sort((a, b) => (a.prefix < b.prefix ? -1 : 1)),
      range,
    );
  }

  async acquire(): Promise<FencingToken> {
    this.#fence = await this.#root.acquire();
    return this.#fence;
  }

  async commit(
    writes: readonly Write[],
    fence: FencingToken,
    need: SpacePriority = 'ordinary',
  ): Promise<void> {
    assertBatch(writes, this.limits);
    const ofGeneration = writes.filter(({ key }) => key.startsWith(GENERATIONS));
    const others =
      writes.length === ofGeneration.length ? [] : writes.filter(({ key }) => !key.startsWith(GENERATIONS));
    return this.#commits.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      if (fence.token !== this.#fence?.token)
        throw new FencedError('another writer has taken over the storage');
      if (ofGeneration.length > 0) await this.#commitToGeneration(ofGeneration, need);
      if (others.length > 0) await this.#commitToRoot(others, fence, need);
    });
  }

  async compact(): Promise<boolean> {
    for (const generation of [...this.#stores.keys()])
      await this.#read(generation, (store) => store.compact(), undefined);
    return true;
  }

  async close(): Promise<void> {
    await this.#commits.idle();
    await this.#closeStores(this.#failure === undefined).finally(() => this.#root.close());
  }

  async #commitToRoot(writes: readonly Write[], fence: FencingToken, need: SpacePriority): Promise<void> {
    const written = (row: Key) => writes.findLast(({ key }) => key === row);
    const rows: Write[] = writes.map(({ key, value }) => ({ key: rootRow(key), value }));
    const isMember = written(MEMBER_ROW) ? written(MEMBER_ROW)?.value !== undefined : this.isMember;
    let commit = () => this.#root.commit(rows, fence, need);
    if (isMember !== this.isMember) {
      assert(isMember || this.#stores.size === 0, "a member's generations are deleted before it is alone");
      rows.push(formatMarker(this.#sha256, isMember));
      for (const store of this.#stores.values()) commit = store.becomeMember.bind(store, commit);
    }
    // A generation is durable before a row names it.
    if (written(CURRENT_ROW) || written(PREPARED_ROW)) {
      for (const generation of [...this.#stores.keys()])
        await this.#read(generation, (store) => store.sync().catch(unlessNoFreeSpace), undefined);
    }
    await commit();
    this.#home = { ...this.#home, isMember };
    if (written(CURRENT_ROW)) await this.#dropAside();
  }

  async #dropAside(): Promise<void> {
    const aside = this.#aside;
    this.#aside = undefined;
    // Throwing NoFreeSpace would claim that the commit failed. The next start deletes what is left.
    if (aside !== undefined) await this.#drop(aside.generation).catch(unlessNoFreeSpace);
  }

  async #commitToGeneration(writes: readonly Write[], need: SpacePriority): Promise<void> {
    const generation = generationOf((writes[0] as Write).key);
    assert(generation !== undefined, 'a row below g/ is of a generation');
    try {
      const store = this.#storeIfAny(generation) ?? (await GenerationStore.create(this.#home, generation));
      this.#stores.set(generation, store);
      await store.commit(writes, need);
    } catch (error) {
      if (error instanceof NoFreeSpace) this.#stop(error);
      else this.#failure = error;
      throw error;
    }
    if (this.#stopped !== undefined) this.#env.log.write('info', 'the disk is writable again');
    this.#stopped = undefined;
  }

  async #checkFreeSpace(generation: number, bytes: number, need: SpacePriority): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      await this.storeOf(generation).checkFreeSpace(bytes, need);
    } catch (error) {
      if (error instanceof NoFreeSpace) this.#stop(error);
      throw error;
    }
  }

  #stop({ why }: NoFreeSpace): void {
    if (this.#stopped === why) return;
    this.#stopped = why;
    this.#env.log.write('error', 'the storage is read-only until the disk is writable again', {
      reason: why,
      folder: this.#volume.location,
    });
  }

  /** A generation that is dropped meanwhile has no rows. */
  async #read<T>(generation: number, work: (store: GenerationStore) => Promise<T>, none: T): Promise<T> {
    const store = this.#storeIfAny(generation);
    try {
      return store === undefined ? none : await work(store);
    } catch (error) {
      if (this.#stores.get(generation) !== store) return none;
      throw error;
    }
  }

  #storeIfAny(generation: number): GenerationStore | undefined {
    const store = this.#stores.get(generation);
    if (store === undefined && this.#lost.has(generation)) throw this.#lost.get(generation);
    return store;
  }

  async #closeStore(generation: number): Promise<void> {
    const store = this.#stores.get(generation);
    this.#stores.delete(generation);
    await store?.close({ checkpoint: false });
  }

  async #dropAll(): Promise<void> {
    for (const generation of new Set([
      ...(await this.#onDisk()),
      ...this.#stores.keys(),
      ...this.#lost.keys(),
    ]))
      await this.#drop(generation);
    await this.#volume.remove(EXPORTS_FOLDER);
    // This syncs the parent, and so the removals. The parent stays, because it may be a mount point or a link.
    await this.#volume.makeFolder(EXPORTS_FOLDER);
    await this.#volume.remove(EXPORTS_FOLDER);
  }

  async #drop(generation: number): Promise<void> {
    this.#lost.delete(generation);
    await this.#closeStore(generation);
    // Removed first, so that a partially deleted generation is not opened after a crash.
    await this.#volume.remove(`${pathOf(generation)}/state`);
    await this.#volume.remove(pathOf(generation));
  }

  async #closeStores(checkpoint: boolean): Promise<void> {
    for (const store of this.#stores.values()) await store.close({ checkpoint });
  }
}

/** Removes the advice for operators from the error, because a Raft member repairs itself. */
function withoutAdvice(error: unknown): unknown {
  return error instanceof LostFile ? new DamagedData(error.problem, error) : error;
}
