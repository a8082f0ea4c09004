/**
 * LevelDB in its own folder: either as an engine, where every commit is one synced batch, or as a table behind a WAL.
 *
 * LevelDB allows one process per folder, and within the process a fencing token identifies the writer. After a failed commit the
 * content of the disk is unknown, so nothing more is committed until the folder is reopened. If the disk was full, the engine
 * reopens it as soon as there is space. Any other failure needs a new process (fail-stop).
 *
 * Values are ciphertext and hashes, which do not compress. Reads are verified by the ledger (hashes) and the barrier
 * (authenticated encryption).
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
  ENGINE_LIMITS,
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
import { syncPath } from '../process/durable-file.ts';
import { BatchedReads } from './batched-reads.ts';
import { DirectReads } from './direct-reads.ts';
import { diskBytes, FreeSpace, SpareFile, sizesFor, transientDiskProblem } from './free-space.ts';
import { HeldFiles } from './held-files.ts';
import { KnownSpans } from './known-spans.ts';
import { checkLevelTables, recordClose } from './level-check.ts';
import { linkDatabase } from './level-checkpoint.ts';
import { eraseDeleted } from './level-erase.ts';
import { type Database, type DatabaseFolder, LAST_KEY, openDatabase, prepareFolder } from './level-files.ts';
import { rangeOf } from './level-range.ts';
import { writeBatch } from './level-write.ts';

const MIB = 1024 * 1024;

/** Backoff between attempts to reopen after the disk refused a write, ms. It doubles from the minimum to the maximum. */
const RETRY_MS_MIN = 1000;
const RETRY_MS_MAX = 60_000;
/** While free space is low, LevelDB's log is flushed to a table once it holds this many bytes. */
const UNFLUSHED_BYTES_MAX = MIB;

/**
 * Matches LevelDB's errors for damaged data, whose text begins with the kind of status. A read beyond the end of a mapped table
 * is an invalid argument.
 */
const DAMAGE = /^Corruption|\.(ldb|sst): (No such file|Invalid argument)/;

/**
 * Bypasses the block cache, because the barrier caches repeated reads. The memory of an uncached block is reused by the next
 * read.
 */
const SINGLE_READ = { keyEncoding: 'view', valueEncoding: 'view', fillCache: false } as const;

type Opening = { readonly path: string; readonly isSmall: boolean; readonly isSynced: boolean };

type LevelOptions = {
  /** The name that the engine reports. */
  readonly type: string;
  readonly log?: Log;
  /** Defaults to a spare file in the engine's own folder. */
  readonly spare?: SpareFile;
};

/**
 * Opens the engine in the folder `path` exclusively, and creates the folder if it is missing. Throws Fault if another process has
 * it open or it cannot be read.
 */
export function openLevelEngine(path: string, options: LevelOptions): Promise<LevelEngine> {
  return open({ path, isSmall: true, isSynced: true }, options);
}

/** Like `openLevelEngine`, for data that a crash may lose: no commit is synced. */
export function openScratchEngine(path: string, options: LevelOptions): Promise<StorageEngine> {
  return open({ path, isSmall: false, isSynced: false }, options);
}

/** Like `openLevelEngine`, for a table of the embedded store. */
export async function openLevelTable(
  path: string,
  { isSmall, spare }: { readonly isSmall: boolean; readonly spare: SpareFile },
): Promise<Table> {
  const engine = await open({ path, isSmall, isSynced: false }, { type: 'file', spare });
  const fence = await engine.acquire();
  return {
    limits: engine.limits,
    get: (key) => engine.get(key),
    range: (range) => engine.range(range),
    takes: (bytes, need) => engine.takes(bytes, need),
    // Urgent, because the WAL has already accepted the write.
    write: (writes) => engine.commit(writes, fence, 'urgent'),
    flush: () => engine.flush(),
    compact: async () => void (await engine.compact()),
    link: (folder) => engine.link(folder),
    close: () => engine.close(),
  };
}

async function open({ path, isSmall, isSynced }: Opening, options: LevelOptions): Promise<LevelEngine> {
  await prepareFolder(path);
  await checkLevelTables(path);
  const sizes = sizesFor(await diskBytes(path));
  const { spare = new SpareFile(path) } = options;
  const folder = { path, isSynced, spare, sizes: isSmall ? { ...sizes, table: sizesFor(0).table } : sizes };
  const freeSpace = new FreeSpace(path, folder.sizes);
  return new LevelEngine(folder, freeSpace, await openDatabase(folder, freeSpace), options);
}

class LevelEngine implements StorageEngine {
  readonly type: string;
  readonly limits: EngineLimits = ENGINE_LIMITS;
  readonly #folder: DatabaseFolder;
  readonly #log: Log | undefined;
  readonly #freeSpace: FreeSpace;
  readonly #reads: BatchedReads;
  readonly #direct = new DirectReads(() => performance.now());
  readonly #known = new KnownSpans();
  readonly #held: HeldFiles | undefined;
  #database: Database;
  #fence = 0;
  #failure: Fault | undefined;
  #closed = false;
  /** Serializes commits: a commit that follows a torn one in LevelDB's log would be lost on recovery. */
  readonly #commits = new Mutex();
  /** Lock order: `#compactions`, `#flushes`, `#commits`. */
  readonly #compactions = new Mutex();
  readonly #flushes = new Mutex();
  /** Why writes are currently refused. */
  #readOnlyReason: string | undefined;
  /** When the folder was last reopened, in monotonic ms, and how often since the last successful write. */
  #reopenedAt = Number.NEGATIVE_INFINITY;
  #retries = 0;
  /**
   * The keys of a commit that was only partly written. Whatever reached LevelDB's log appears only when the folder is reopened.
   * Until then reads see none of it, and that must remain so afterwards.
   */
  #torn: readonly Key[] | undefined;
  /** The earlier values of those keys, while an attempt to reopen the folder has left it closed. Every read and commit retries. */
  #undo: readonly Write[] | undefined;
  /** Reads in progress, and the reopening that new reads wait for. */
  #reading = 0;
  #idle: (() => void) | undefined;
  #reopening: Promise<void> | undefined;
  #unflushed = 0;
  /** Whether all unsynced commits have been flushed. */
  #isFlushed = true;
  #lastWrite: readonly Write[] = [];

  constructor(folder: DatabaseFolder, freeSpace: FreeSpace, database: Database, options: LevelOptions) {
    this.#folder = folder;
    this.#freeSpace = freeSpace;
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
    // Yield if needed: a loop over cached keys never waits for the thread pool.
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
    this.#commits.run(() => done.then(() => this.#flushIfSpaceIsLow())).catch(() => undefined);
    return done;
  }

  /**
   * Returns whether the disk has space for `bytes` more, and counts them as written if so. An 'urgent' write may use the reserve.
   * When space is low, this allocates the spare file, which keeps the space that reopening the folder needs.
   */
  async takes(bytes: number, need: SpacePriority): Promise<boolean> {
    const fits = await this.#freeSpace.tryReserve(bytes, need, () =>
      this.#read((database) => database.approximateSize('', LAST_KEY)),
    );
    if (fits && this.#freeSpace.isLow()) await this.#folder.spare.allocate();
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

  /** Implements `Table.link`, with an absolute `path`. */
  link(path: string): Promise<readonly FileSize[]> {
    return this.#commits.run(async () => {
      if (this.#failure !== undefined || this.#torn !== undefined)
        throw new Fault('a write to the storage has failed');
      return linkDatabase(this.#folder.path, path);
    });
  }

  /** Removes deleted rows from the files, and frees their disk space. */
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
    await this.#reopening?.catch(() => undefined);
    await this.#held?.release();
    // Flush, so that the next start need not replay the log.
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
    const hasSpace = await this.takes(bytes, need);
    if (this.#freeSpace.isLow()) await this.#held?.release();
    else this.#held?.hold();
    if (this.#torn !== undefined) await this.#recoverFromTornWrite(this.#torn, hasSpace);
    if (!hasSpace && !(await this.takes(bytes, need))) throw this.#refuseWrites('no space left on device');
    try {
      await writeBatch(this.#database, writes, sync);
    } catch (error) {
      this.#known.clear();
      throw this.#handleWriteError(error, writes);
    }
    this.#known.applyWrites(writes);
    if (this.#readOnlyReason !== undefined) this.#log?.write('info', 'the disk is writable again');
    this.#readOnlyReason = undefined;
    this.#retries = 0;
    this.#unflushed += bytes;
    if (sync) return;
    this.#isFlushed = false;
    this.#lastWrite = writes.slice(-1);
  }

  /** Marks the storage read-only and returns the error to throw. Logs each reason only once. */
  #refuseWrites(reason: string): NoFreeSpace {
    if (this.#readOnlyReason !== reason) {
      this.#log?.write('error', 'the storage is read-only until the disk is writable again', {
        reason,
        folder: this.#folder.path,
      });
    }
    this.#readOnlyReason = reason;
    return new NoFreeSpace(reason);
  }

  /** Classifies a failed write: either the disk may accept a later one, or its content is unknown and the engine stops. */
  #handleWriteError(error: unknown, writes: readonly Write[]): NoFreeSpace | Fault {
    const reason = transientDiskProblem(error);
    if (reason !== undefined) {
      this.#torn = writes.map(({ key }) => key);
      return this.#refuseWrites(reason);
    }
    this.#failure = faultOf('writing the storage failed, restart is needed', error);
    return this.#failure;
  }

  /**
   * Reopens the folder after a torn write. LevelDB accepts no writes after a failure, and leaves files behind that use space.
   * Reads use the old database until then, and wait for the few milliseconds in between.
   */
  async #recoverFromTornWrite(torn: readonly Key[], hasSpace: boolean): Promise<void> {
    const reason = this.#readOnlyReason ?? 'no space left on device';
    // Back off while no space has been freed: reopening rarely helps then, and costs a compaction each time.
    const pause = backoffMs(hasSpace ? 0 : this.#retries, RETRY_MS_MIN, RETRY_MS_MAX);
    if (performance.now() - this.#reopenedAt < pause) throw new NoFreeSpace(reason);
    this.#reopenedAt = performance.now();
    this.#retries += 1;
    if (!(await this.#freeSpace.canReopen())) {
      if (!(await this.#folder.spare.release()) || !(await this.#freeSpace.canReopen()))
        throw this.#refuseWrites(reason);
    }
    const values = await this.#database.getMany([...torn]);
    this.#undo = torn.map((key, index): Write => ({ key, value: values[index] }));
    await this.#reopen(this.#undo);
  }

  async #reopenForErasure(keys: readonly Key[], whileClosed?: () => Promise<void>): Promise<void> {
    if (this.#closed) throw new Fault('the storage is closed');
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#torn !== undefined || !(await this.takes(0, 'ordinary')))
      throw new NoFreeSpace(this.#readOnlyReason ?? 'no space left on device');
    const values = await this.#read((database) => database.getMany([...keys]));
    this.#undo = keys.map((key, index): Write => ({ key, value: values[index] }));
    await this.#reopen(this.#undo, whileClosed);
  }

  #reopen(undo: readonly Write[], whileClosed?: () => Promise<void>): Promise<void> {
    this.#reopening ??= this.#closeAndOpen(undo, whileClosed).finally(() => {
      this.#reopening = undefined;
    });
    return this.#reopening;
  }

  async #closeAndOpen(undo: readonly Write[], whileClosed?: () => Promise<void>): Promise<void> {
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
      this.#database = await openDatabase(this.#folder, this.#freeSpace);
      await writeBatch(this.#database, undo, true);
      this.#torn = undefined;
      this.#undo = undefined;
    } catch (error) {
      const reason = transientDiskProblem(error);
      if (reason !== undefined) throw this.#refuseWrites(reason);
      this.#failure = new Fault(
        `opening the storage again failed, restart is needed: ${messageOf(error)}`,
        error,
      );
      throw this.#failure;
    }
  }

  /** Keeps LevelDB's log small while free space is low, because the next start has to write the log to a table. */
  async #flushIfSpaceIsLow(): Promise<void> {
    if (this.#torn === undefined && this.#freeSpace.isLow()) await this.#flush();
  }

  async #flush(): Promise<void> {
    if (this.#unflushed < UNFLUSHED_BYTES_MAX) return;
    this.#unflushed = 0;
    // An empty range: LevelDB writes its log to a table and merges nothing.
    await this.#database.compactRange('', '').catch((error: unknown) => {
      // The next commit hits the same error, and handles it.
      this.#log?.write('debug', 'could not compact the storage log', { reason: messageOf(error) });
    });
  }

  async #read<T>(work: (database: Database) => Promise<T>): Promise<T> {
    while (this.#undo !== undefined && !this.#closed) await this.#reopen(this.#undo);
    this.#reading += 1;
    try {
      return await work(this.#database);
    } catch (error) {
      throw readError(error);
    } finally {
      this.#reading -= 1;
      if (this.#reading === 0) this.#idle?.();
    }
  }
}

function readNow(database: Database, key: Key): Bytes | undefined {
  try {
    // Pass bytes: given a string, the binding truncates a key whose last character does not fit into its buffer.
    const value = database.getSync<Bytes, Bytes>(slabUtf8(key), SINGLE_READ);
    return value && plain(value);
  } catch (error) {
    throw readError(error);
  }
}

function readError(error: unknown): Fault {
  return faultOf('reading the storage failed', error);
}

function faultOf(what: string, error: unknown): Fault {
  const message = `${what}: ${messageOf(error)}`;
  return DAMAGE.test(messageOf(error)) ? new DamagedData(message, error) : new Fault(message, error);
}
