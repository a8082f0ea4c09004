/**
 * The embedded store. It has the ledger's rows, except those of the Merkle index, which the ledger keeps in pages beside them.
 * Each generation is a folder. The few other rows are in a small engine of their own, the root.
 *
 * A commit is atomic within one generation, and within the root. One that writes both writes the generation first.
 */
import { assert } from '../../base/assert.ts';
import type { Bytes } from '../../base/bytes.ts';
import { Mutex } from '../../base/mutex.ts';
import {
  assertBatch,
  assertRange,
  type EngineLimits,
  type Entry,
  FencedError,
  type FencingToken,
  type Key,
  type Need,
  NoRoom,
  prefixEnd,
  type Range,
  type StorageEngine,
  type Write,
} from '../../storage/engine.ts';
import type { GenerationFolders, Volume } from '../../storage/volume.ts';
import { isMovedToRaft, readCurrent } from '../generations.ts';
import type { LedgerEnv } from '../journal.ts';
import { GENERATIONS, generationOf, RowKeys } from '../rows.ts';
import { EXPORTS_FOLDER, GENERATIONS_FOLDER, GenerationStore, pathOf } from './generation-store.ts';
import { rootRow } from './root-rows.ts';
import { rangeOver } from './sections.ts';

export type FolderEnv = Pick<LedgerEnv, 'crypto' | 'log' | 'clock' | 'timers'>;

export class FolderEngine implements StorageEngine {
  readonly type: string;
  readonly limits: EngineLimits;
  readonly folders: GenerationFolders = {
    of: (generation) => this.storeOf(generation),
    openReceived: async (generation) => {
      this.#stores.set(generation, await GenerationStore.around(this.#volume, generation, this.#env.log));
    },
    drop: (generation) => this.#drop(generation),
  };
  readonly #root: StorageEngine;
  readonly #volume: Volume;
  readonly #env: FolderEnv;
  readonly #stores = new Map<number, GenerationStore>();
  readonly #commits = new Mutex();
  /** Of the root too. */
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
  }

  /** `root` has this format already (`conversion.ts`), and stays the caller's until this resolves. */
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

  async #openGenerations(): Promise<void> {
    const sha256 = (message: Bytes) => this.#env.crypto.sha256(message);
    const isMember = await isMovedToRaft(this, sha256);
    const current = isMember ? undefined : await readCurrent(this, sha256);
    await this.#volume.makeFolder(GENERATIONS_FOLDER);
    await this.#volume.remove(EXPORTS_FOLDER);
    const names = await this.#volume.list(GENERATIONS_FOLDER);
    if (current !== undefined)
      this.#stores.set(current, await GenerationStore.openCurrent(this.#volume, current, this.#env.log));
    for (const generation of names.filter((name) => /^\d+$/.test(name)).map(Number)) {
      if (generation === current) continue;
      // Without a current one, it is a copy that goes on, or data whose root was lost.
      if (current === undefined && !isMember && (await this.#openIfUsed(generation))) continue;
      await this.#drop(generation);
    }
  }

  async #openIfUsed(generation: number): Promise<boolean> {
    const store = await GenerationStore.open(this.#volume, generation, this.#env.log);
    if (store === undefined) return false;
    this.#stores.set(generation, store);
    const { data } = new RowKeys(generation);
    return (await store.range({ from: data, to: prefixEnd(data), limit: 1, keysOnly: true })).length > 0;
  }

  storeOf(generation: number): GenerationStore {
    const store = this.#stores.get(generation);
    assert(store !== undefined, 'the generation has had a commit');
    return store;
  }

  get(key: Key): Promise<Bytes | undefined> {
    const generation = generationOf(key);
    if (generation === undefined) return this.#root.get(rootRow(key));
    return this.#read(generation, (store) => store.get(key), undefined);
  }

  /** Only the rows of generations are in ranges. */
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

  async commit(writes: readonly Write[], fence: FencingToken, need: Need = 'ordinary'): Promise<void> {
    assertBatch(writes, this.limits);
    const ofGeneration = writes.filter(({ key }) => key.startsWith(GENERATIONS));
    const others =
      writes.length === ofGeneration.length ? [] : writes.filter(({ key }) => !key.startsWith(GENERATIONS));
    return this.#commits.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      if (fence.token !== this.#fence?.token)
        throw new FencedError('another writer has taken over the storage');
      if (ofGeneration.length > 0) await this.#commitToGeneration(ofGeneration, need);
      if (others.length === 0) return;
      await this.#root.commit(
        others.map(({ key, value }) => ({ key: rootRow(key), value })),
        fence,
        need,
      );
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

  async #commitToGeneration(writes: readonly Write[], need: Need): Promise<void> {
    const { log } = this.#env;
    const generation = generationOf((writes[0] as Write).key);
    assert(generation !== undefined, 'a row below g/ is of a generation');
    try {
      const store =
        this.#stores.get(generation) ?? (await GenerationStore.create(this.#volume, generation, log));
      this.#stores.set(generation, store);
      await store.commit(writes, need);
    } catch (error) {
      if (!(error instanceof NoRoom)) this.#failure = error;
      else if (this.#stopped !== error.why) {
        this.#stopped = error.why;
        log.write('error', 'the storage is read-only until the disk is writable again', {
          reason: error.why,
          folder: this.#volume.location,
        });
      }
      throw error;
    }
    if (this.#stopped !== undefined) log.write('info', 'the disk is writable again');
    this.#stopped = undefined;
  }

  /** A generation that is dropped meanwhile has no rows. */
  async #read<T>(generation: number, work: (store: GenerationStore) => Promise<T>, none: T): Promise<T> {
    const store = this.#stores.get(generation);
    try {
      return store === undefined ? none : await work(store);
    } catch (error) {
      if (this.#stores.get(generation) !== store) return none;
      throw error;
    }
  }

  async #drop(generation: number): Promise<void> {
    const store = this.#stores.get(generation);
    this.#stores.delete(generation);
    await store?.close({ checkpoint: false });
    // First, so that nobody opens a part of it after a crash.
    await this.#volume.remove(`${pathOf(generation)}/state`);
    await this.#volume.remove(pathOf(generation));
  }

  async #closeStores(checkpoint: boolean): Promise<void> {
    for (const store of this.#stores.values()) await store.close({ checkpoint });
  }
}
