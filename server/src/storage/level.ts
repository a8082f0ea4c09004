/**
 * LevelDB in a folder of its own: as an engine, where every commit is one synced batch, or as a table behind a WAL.
 *
 * LevelDB allows one process per folder; within it a fence says who writes. A commit that failed leaves open
 * what is on the disk, so nothing is committed any more until the folder is opened again. For want of room, the engine
 * does that itself as soon as there is some; after any other failure a new process has to (fail-stop).
 *
 * Values are ciphertext and hashes, which do not compress; checks of what is read are the ledger's (hashes)
 * and the barrier's (authenticated encryption).
 */

import { backoffMs } from '@holdfast/api/retry';
import { messageOf } from '@holdfast/api/values';
import { assert } from '@holdfast/core/base/assert';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import { slabUtf8 } from '@holdfast/core/base/slab';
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
  type Range,
  type SpacePriority,
  type StorageEngine,
  type Write,
} from '@holdfast/core/storage/engine/engine';
import type { FileSize, Table } from '@holdfast/core/storage/engine/volume';
import { plain } from '../crypto/symmetric.ts';
import { hasDescriptorsForTables } from '../process/descriptors.ts';
import { BatchedReads } from './batched-reads.ts';
import { DirectReads } from './direct-reads.ts';
import { HeldFiles } from './held-files.ts';
import { KnownSpans } from './known-spans.ts';
import { checkLevelTables, recordClose } from './level-check.ts';
import { linkDatabase } from './level-checkpoint.ts';
import { eraseDeleted } from './level-erase.ts';
import {
  type Database,
  type DatabaseFolder,
  LAST_KEY,
  openDatabase,
  prepareFolder,
  syncPath,
} from './level-files.ts';
import { rangeOf } from './level-range.ts';
import { writeBatch } from './level-write.ts';
import { diskBytes, passingProblem, Room, Spare, sizesFor } from './room.ts';

const MIB = 1024 * 1024;

const LIMITS: EngineLimits = {
  batchWritesMax: 65_536,
  batchBytesMax: 128 * MIB,
  rangeEntriesMax: 4096,
};

/** Pauses between attempts on a disk that took no writes, ms: doubled from the first to the last. */
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;
/** Most bytes that stand in LevelDB's log only while room is short. */
const UNFLUSHED_BYTES_MAX = MIB;

/** LevelDB names the kind of a status first. A read beyond the end of a mapped table is an invalid argument. */
const DAMAGE = /^Corruption|\.(ldb|sst): (No such file|Invalid argument)/;

/** The barrier caches what is read again. A block that LevelDB does not keep leaves its memory to the next read. */
const SINGLE_READ = { keyEncoding: 'view', valueEncoding: 'view', fillCache: false } as const;

type LevelOptions = {
  /** The name that the engine reports. */
  readonly type: string;
  readonly log?: Log;
  /** One in its own folder by default. */
  readonly spare?: Spare;
};

/**
 * Opens the engine in the folder `path`, made when it is missing, for this process alone. Throws Fault when another
 * process has it open or it cannot be read.
 */
export function openLevelEngine(path: string, options: LevelOptions): Promise<LevelEngine> {
  return open({ path, isSmall: true, isSynced: true }, options);
}

/** The same for data that a crash may lose: no commit is synced. */
export function openScratchEngine(path: string, options: LevelOptions): Promise<StorageEngine> {
  return open({ path, isSmall: false, isSynced: false }, options);
}

/** The same for a table of the embedded store. */
export async function openLevelTable(
  path: string,
  { isSmall, spare }: { readonly isSmall: boolean; readonly spare: Spare },
): Promise<Table> {
  const engine = await open({ path, isSmall, isSynced: false }, { type: 'file', spare });
  const fence = await engine.acquire();
  return {
    limits: engine.limits,
    get: (key) => engine.get(key),
    range: (range) => engine.range(range),
    takes: (bytes, need) => engine.takes(bytes, need),
    // The WAL has had the room for it.
    write: (writes) => engine.commit(writes, fence, 'urgent'),
    flush: () => engine.flush(),
    compact: async () => void (await engine.compact()),
    link: (folder) => engine.link(folder),
    close: () => engine.close(),
  };
}

async function open(
  {
    path,
    isSmall,
    isSynced,
  }: { readonly path: string; readonly isSmall: boolean; readonly isSynced: boolean },
  options: LevelOptions,
): Promise<LevelEngine> {
  await prepareFolder(path);
  await checkLevelTables(path);
  const sizes = sizesFor(await diskBytes(path));
  const { spare = new Spare(path) } = options;
  const folder = { path, isSynced, spare, sizes: isSmall ? { ...sizes, table: sizesFor(0).table } : sizes };
  const room = new Room(path, folder.sizes);
  return new LevelEngine(folder, room, await openDatabase(folder, room), options);
}

class LevelEngine implements StorageEngine {
  readonly type: string;
  readonly limits: EngineLimits = LIMITS;
  readonly #folder: DatabaseFolder;
  readonly #log: Log | undefined;
  readonly #room: Room;
  readonly #reads: BatchedReads;
  readonly #direct = new DirectReads(() => performance.now());
  readonly #known = new KnownSpans();
  readonly #held: HeldFiles | undefined;
  #database: Database;
  #fence = 0;
  #failure: Fault | undefined;
  #closed = false;
  /** Commits one after the other: behind one that was cut off in LevelDB's log, another would not be found again. */
  readonly #commits = new Mutex();
  /** Whoever needs several takes `#compactions`, `#flushes` and `#commits` in this order. */
  readonly #compactions = new Mutex();
  readonly #flushes = new Mutex();
  /** Why writing has stopped for now. */
  #stopped: string | undefined;
  /** When the folder was last opened again, in monotonic ms, and how often since the last successful write. */
  #renewed = Number.NEGATIVE_INFINITY;
  #retries = 0;
  /**
   * Keys of a commit that the disk did not take whole. What of it is in LevelDB's log shows only when the folder is
   * opened again; until then reads see none of it, and so it has to stay.
   */
  #torn: readonly Key[] | undefined;
  /** Their earlier values, while an attempt to open the folder again has left it closed. Every read and commit tries anew. */
  #undo: readonly Write[] | undefined;
  /** Reads under way, and the change of the database that new ones wait for. */
  #reading = 0;
  #idle: (() => void) | undefined;
  #changing: Promise<void> | undefined;
  #unflushed = 0;
  /** Of commits without a sync. */
  #isFlushed = true;
  #lastWrite: readonly Write[] = [];

  constructor(folder: DatabaseFolder, room: Room, database: Database, options: LevelOptions) {
    this.#folder = folder;
    this.#room = room;
    this.#database = database;
    this.#log = options.log;
    this.#held = hasDescriptorsForTables() ? new HeldFiles(folder.path) : undefined;
    this.#held?.hold();
    this.#reads = new BatchedReads((keys) =>
      this.#read(async (current) => {
        const values = await current.getMany(keys);
        return values.map((value) => value && plain(value));
      }),
    );
    this.type = options.type;
  }

  async get(key: Key): Promise<Bytes | undefined> {
    assert(!this.#closed, 'get from a closed engine');
    const pooled = () => this.#reads.get(key);
    return this.#direct.read(
      () => (this.#undo === undefined ? readNow(this.#database, key) : pooled()),
      pooled,
    );
  }

  async range(range: Range): Promise<readonly Entry[]> {
    assert(!this.#closed, 'range of a closed engine');
    assertRange(range, this.limits);
    const entries = await this.#read((database) => rangeOf(database, this.#known, range));
    // A loop over remembered keys never waits for the thread pool.
    await this.#direct.sliceEnd();
    return entries;
  }

  async acquire(): Promise<FencingToken> {
    assert(!this.#closed, 'acquire on a closed engine');
    this.#fence += 1;
    return { token: this.#fence };
  }

  async commit(
    writes: readonly Write[],
    fence: FencingToken,
    need: SpacePriority = 'ordinary',
  ): Promise<void> {
    assert(!this.#closed, 'commit to a closed engine');
    assertBatch(writes, this.limits);
    const done = this.#commits.run(() => this.#commit(writes, fence, need, this.#folder.isSynced));
    // The caller does not wait for the flush, but the next commit does.
    this.#commits.run(() => done.then(() => this.#flushWhenShort())).catch(() => undefined);
    return done;
  }

  async takes(bytes: number, need: SpacePriority): Promise<boolean> {
    const fits = await this.#room.takes(bytes, need, () =>
      this.#read((database) => database.approximateSize('', LAST_KEY)),
    );
    if (fits && this.#room.isShort()) await this.#folder.spare.lay();
    return fits;
  }

  /** Makes every earlier commit durable, in tables. LevelDB syncs none of its logs but the newest. */
  flush(): Promise<void> {
    return this.#flushes.run(() => this.#flushDurably());
  }

  async #flushDurably(): Promise<void> {
    if (this.#isFlushed) return;
    this.#isFlushed = true;
    try {
      await this.#read((database) => database.compactRange('', ''));
      // LevelDB reports a failed flush only to the next write. Any other row would make this table overlap older ones.
      await this.#commits.run(() => this.#commit(this.#lastWrite, { token: this.#fence }, 'urgent', true));
    } catch (error) {
      this.#isFlushed = false;
      throw error;
    }
  }

  /** As `Table.link`, into the absolute `path`. */
  link(path: string): Promise<readonly FileSize[]> {
    return this.#commits.run(async () => {
      if (this.#failure !== undefined || this.#torn !== undefined)
        throw new Fault('a write to the storage has failed');
      return linkDatabase(this.#folder.path, path);
    });
  }

  /** Removes deleted rows from the files, and gives their disk space back. */
  compact(): Promise<boolean> {
    return this.#compactions.run(async () => {
      // A later flush would repeat the last write, which may name a deleted row.
      await this.flush();
      await eraseDeleted({
        path: this.#folder.path,
        compactRange: (from, to) => this.#read((database) => database.compactRange(from, to)),
        reopen: (...work) =>
          this.#flushes.run(() => this.#commits.run(() => this.#reopenForErasure(...work))),
      });
      await this.#held?.release();
      await syncPath(this.#folder.path);
      return true;
    });
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#commits.idle();
    await this.#changing?.catch(() => undefined);
    await this.#held?.release();
    // The next start would have to read the log again.
    if (this.#torn === undefined && this.#failure === undefined) await this.#flush();
    await this.#database.close();
    await recordClose(this.#folder.path);
  }

  async #commit(
    writes: readonly Write[],
    fence: FencingToken,
    need: SpacePriority,
    sync: boolean,
  ): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (fence.token !== this.#fence) throw new FencedError('another writer has taken over the storage');
    const bytes = writes.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
    if (this.#undo !== undefined) await this.#reopen(this.#undo);
    const roomy = await this.takes(bytes, need);
    if (this.#room.isShort()) await this.#held?.release();
    else this.#held?.hold();
    if (this.#torn !== undefined) await this.#renew(this.#torn, roomy);
    if (!roomy && !(await this.takes(bytes, need))) throw this.#stop('no space left on device');
    try {
      await writeBatch(this.#database, writes, sync);
    } catch (error) {
      this.#known.clear();
      throw this.#explain(error, writes);
    }
    this.#known.applyWrites(writes);
    if (this.#stopped !== undefined) this.#log?.write('info', 'the disk is writable again');
    this.#stopped = undefined;
    this.#retries = 0;
    this.#unflushed += bytes;
    if (sync) return;
    this.#isFlushed = false;
    this.#lastWrite = writes.slice(-1);
  }

  /** Says that no write is taken now, in the log only once. */
  #stop(reason: string): NoFreeSpace {
    if (this.#stopped !== reason) {
      this.#log?.write('error', 'the storage is read-only until the disk is writable again', {
        reason,
        folder: this.#folder.path,
      });
    }
    this.#stopped = reason;
    return new NoFreeSpace(reason);
  }

  /** What a failed write means: the disk may take the next one, or nobody knows what is on it. */
  #explain(error: unknown, writes: readonly Write[]): NoFreeSpace | Fault {
    const reason = passingProblem(error);
    if (reason !== undefined) {
      this.#torn = writes.map(({ key }) => key);
      return this.#stop(reason);
    }
    this.#failure = faultOf('writing the storage failed, restart is needed', error);
    return this.#failure;
  }

  /**
   * Opens the folder again: LevelDB itself writes no more after a failure, and leaves files behind that take the room.
   * Reads go to the old database until then, and wait for the few milliseconds in between.
   */
  async #renew(torn: readonly Key[], roomy: boolean): Promise<void> {
    const reason = this.#stopped ?? 'no space left on device';
    // Without new room it rarely helps, and costs a merge of files each time.
    const pause = backoffMs(roomy ? 0 : this.#retries, RETRY_MS_MIN, RETRY_MS_MAX);
    if (performance.now() - this.#renewed < pause) throw new NoFreeSpace(reason);
    this.#renewed = performance.now();
    this.#retries += 1;
    if (!(await this.#room.takesStart())) {
      if (!(await this.#folder.spare.use()) || !(await this.#room.takesStart())) throw this.#stop(reason);
    }
    const values = await this.#database.getMany([...torn]);
    this.#undo = torn.map((key, index): Write => ({ key, value: values[index] }));
    await this.#reopen(this.#undo);
  }

  async #reopenForErasure(keys: readonly Key[], whileClosed?: () => Promise<void>): Promise<void> {
    if (this.#closed) throw new Fault('the storage is closed');
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#torn !== undefined || !(await this.takes(0, 'ordinary')))
      throw new NoFreeSpace(this.#stopped ?? 'no space left on device');
    const values = await this.#read((database) => database.getMany([...keys]));
    this.#undo = keys.map((key, index): Write => ({ key, value: values[index] }));
    await this.#reopen(this.#undo, whileClosed);
  }

  #reopen(undo: readonly Write[], whileClosed?: () => Promise<void>): Promise<void> {
    this.#changing ??= this.#changeDatabase(undo, whileClosed).finally(() => {
      this.#changing = undefined;
    });
    return this.#changing;
  }

  async #changeDatabase(undo: readonly Write[], whileClosed?: () => Promise<void>): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      if (this.#reading > 0) {
        await new Promise<void>((resolve) => {
          this.#idle = resolve;
        });
      }
      this.#known.clear();
      await this.#database.close();
      await whileClosed?.();
      this.#database = await openDatabase(this.#folder, this.#room);
      await writeBatch(this.#database, undo, true);
      this.#torn = undefined;
      this.#undo = undefined;
    } catch (error) {
      const reason = passingProblem(error);
      if (reason !== undefined) throw this.#stop(reason);
      this.#failure = new Fault(
        `opening the storage again failed, restart is needed: ${messageOf(error)}`,
        error,
      );
      throw this.#failure;
    }
  }

  /** A start has to write down what stands in LevelDB's log only. While room is short, that is kept little. */
  async #flushWhenShort(): Promise<void> {
    if (this.#torn === undefined && this.#room.isShort()) await this.#flush();
  }

  async #flush(): Promise<void> {
    if (this.#unflushed < UNFLUSHED_BYTES_MAX) return;
    this.#unflushed = 0;
    // An empty range: LevelDB writes its log to a table and merges nothing.
    await this.#database.compactRange('', '').catch((error: unknown) => {
      // The next commit meets the same problem, and deals with it.
      this.#log?.write('debug', 'could not compact the storage log', { reason: messageOf(error) });
    });
  }

  async #read<T>(work: (database: Database) => Promise<T>): Promise<T> {
    while (this.#undo !== undefined && !this.#closed) await this.#reopen(this.#undo);
    this.#reading += 1;
    try {
      return await work(this.#database);
    } catch (error) {
      throw unreadable(error);
    } finally {
      this.#reading -= 1;
      if (this.#reading === 0) this.#idle?.();
    }
  }
}

function readNow(database: Database, key: Key): Bytes | undefined {
  try {
    // Given a text, the binding cuts a key short whose last letter does not fit its buffer whole.
    const value = database.getSync<Bytes, Bytes>(slabUtf8(key), SINGLE_READ);
    return value && plain(value);
  } catch (error) {
    throw unreadable(error);
  }
}

function unreadable(error: unknown): Fault {
  return faultOf('reading the storage failed', error);
}

function faultOf(what: string, error: unknown): Fault {
  const message = `${what}: ${messageOf(error)}`;
  return DAMAGE.test(messageOf(error)) ? new DamagedData(message, error) : new Fault(message, error);
}
