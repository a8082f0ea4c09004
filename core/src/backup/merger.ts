/**
 * Merges the incremental backups of one destination (`merge-plan.ts`), and deletes the files that a merged one has replaced.
 *
 * Invariant: a file is deleted only after the merged file was read back whole, and its WAL entries passed through that file's end.
 */
import { assert } from '../base/assert.ts';
import type { Signal } from '../base/env.ts';
import { paceOf } from '../base/pace.ts';
import { badRequest, Refusal } from '../base/refusal.ts';
import { hasElapsed, isFarFuture } from '../base/steady-clock.ts';
import { REPORTS_PREFIX } from '../replication/operations/reports/store.ts';
import { type ArchiveFile, INCREMENTAL_NAME } from '../storage/archive/archive.ts';
import { encodeMessages } from '../storage/archive/message.ts';
import { readMessages, type StateRead } from '../storage/archive/read.ts';
import { incrementalState, recordMessage } from '../storage/archive/write.ts';
import type { EncodedRecord } from '../storage/ledger/ledger.ts';
import { decodeRecord } from '../storage/ledger/wal/record.ts';
import { sealedArchive } from './archive-of.ts';
import type { Archiver } from './archiver.ts';
import { type BackupDeps, requireBackupIo } from './deps.ts';
import { Fetcher } from './fetch.ts';
import { type BackupFile, indexOf, type Point, pointOf } from './file-name.ts';
import { type ReadListener, readVerified, withReports } from './fill.ts';
import { ancestryOf, currentBranch } from './history.ts';
import { type Lock, lockOf, opensAlike } from './lock.ts';
import { graceMs, isCoveredBy, isSound, type Merge, nextMerge } from './merge-plan.ts';
import { piecesOf } from './scratch-pieces.ts';
import type { Settings } from './settings.ts';

type TimedRecord = EncodedRecord & { readonly time: number };

export class Merger {
  readonly #deps: BackupDeps;
  readonly #settings: Settings;
  readonly #archiver: Archiver;
  readonly #onRead: ReadListener;
  readonly #signal: Signal;
  /** The redundant files that are still listed after their turn, or that their merged file lacks. They expire like any other. */
  #kept: ReadonlySet<string> = new Set();

  constructor(
    deps: BackupDeps,
    settings: Settings,
    archiver: Archiver,
    onRead: ReadListener,
    signal: Signal,
  ) {
    this.#deps = deps;
    this.#settings = settings;
    this.#archiver = archiver;
    this.#onRead = onRead;
    this.#signal = signal;
  }

  isDue(): boolean {
    return this.#nextMerge() !== undefined || this.#nextToClear() !== undefined;
  }

  /** Makes one merge, or deletes the files of one. A damaged file fails it, is reported, and is left out from then on. */
  async step(): Promise<void> {
    await this.#archiver.refreshCatalog();
    const [merge, merged] = [this.#nextMerge(), this.#nextToClear()];
    if (merge) await this.#merge(merge);
    else if (merged) await this.#clear(merged);
  }

  #nextMerge(): Merge | undefined {
    const { env, barrier } = this.#deps;
    const { catalog, related, isIncremental } = this.#archiver;
    if (!isIncremental || barrier.sealed()) return undefined;
    const branch = currentBranch(ancestryOf(barrier));
    return nextMerge(catalog, related, branch, env.clock.now());
  }

  #nextToClear(): BackupFile | undefined {
    const { catalog, redundant, deniesDeletes } = this.#archiver;
    if (deniesDeletes || redundant.length === 0 || this.#deps.barrier.sealed()) return undefined;
    const [now, waitMs] = [this.#deps.env.clock.now(), graceMs(this.#settings.increment_interval)];
    const { id } = currentBranch(ancestryOf(this.#deps.barrier));
    return catalog.files.find(
      (file) =>
        file.level &&
        file.branch.id === id &&
        hasElapsed(file.time, waitMs, now) &&
        catalog.isRestorable(file) &&
        isSound(file) &&
        this.#within(file).length > 0,
    );
  }

  /** The redundant files whose names lie within the WAL range of `merged`. */
  #within(merged: BackupFile): readonly BackupFile[] {
    return this.#archiver.redundant.filter((file) => isCoveredBy(file, merged) && !this.#kept.has(file.name));
  }

  async #merge({ files, level }: Merge): Promise<void> {
    const deps = this.#deps;
    await using cleanup = new AsyncDisposableStack();
    const total = files.reduce((sum, { bytes }) => sum + bytes, 0);
    const scratch = cleanup.adopt(await requireBackupIo(deps).scratchFile(total), (it) => it.discard());
    const fetcher = cleanup.use(new Fetcher(deps, await this.#archiver.destination(), files));
    let last: { readonly file: BackupFile; readonly read: StateRead; readonly lock: Lock } | undefined;
    let size = 0;
    for (const file of files) {
      const stored = fetcher.open(file);
      const lock = await this.#reporting(file, async () => {
        const found = await lockOf(stored);
        if (found === undefined) throw badRequest('the contents of the file do not match its name');
        return found;
      });
      // The keys of each time must open the file that has it.
      if (last && !opensAlike(last.lock, lock)) {
        stored.close?.();
        break;
      }
      const added = { bytes: 0, earliest: Number.POSITIVE_INFINITY };
      const read = await this.#read(file, stored, (records) => {
        const piece = encodeMessages(records.map(recordMessage));
        added.bytes += piece.length;
        added.earliest = Math.min(added.earliest, ...records.map(({ time }) => time));
        return scratch.append([piece]);
      });
      // A restore tells the entries of a wrong clock by the times of their files, and takes the role from its last file.
      if (last && (isFarFuture(last.file.time, added.earliest) || roleOf(last.read) !== roleOf(read))) break;
      size += added.bytes;
      last = { file, lock, read: { ...read, own: withReports(read.own, last?.read.own ?? []) } };
    }
    const from = files[0]?.from;
    assert(last !== undefined && from !== undefined, 'a merge begins with an incremental backup');
    const { file, read, lock } = last;
    const [wrappedRootKey] = read.wrappedRootKeys;
    const records = piecesOf(scratch, [0, size], paceOf(deps.env));
    const state = incrementalState(deps.barrier.ledger.features(), records, indexOf(from), read.head, {
      software: deps.config.version,
      own: async () => read.own,
      seal: async () => wrappedRootKey && { wrappedRootKey, strict: lock.config.strict === true },
      rootKeyId: async () => read.rootKeyId,
      ended: () => undefined,
    });
    const archive = sealedArchive(deps, state, async () => ({ head: read.head, lock }));
    await this.#archiver.storeMerged(archive, { time: file.time, from, to: file.to, level }, (stored) =>
      // It may have replaced a corrupt file of the same name.
      this.#onRead(stored),
    );
  }

  async #clear(merged: BackupFile): Promise<void> {
    const replaced = this.#within(merged);
    const unseen = new Set<Point>(replaced.map(({ to }) => to).filter((point) => point !== merged.from));
    using fetcher = new Fetcher(this.#deps, await this.#archiver.destination(), []);
    await this.#read(merged, fetcher.open(merged), async (records) => {
      for (const record of records) unseen.delete(pointOf(record));
    });
    await this.#archiver.delete(replaced.filter(({ to }) => !unseen.has(to)).sort((a, b) => a.time - b.time));
    if (this.#archiver.deniesDeletes) return;
    const listed = new Set(this.#archiver.redundant.map(({ name }) => name));
    this.#kept = this.#kept.union(new Set(replaced.map(({ name }) => name))).intersection(listed);
  }

  /** Passes the WAL entries of `file` to `take`, and verifies that they are those which its name says. */
  #read(file: BackupFile, stored: ArchiveFile, take: (records: readonly TimedRecord[]) => Promise<void>) {
    const { env } = this.#deps;
    const pace = paceOf(env);
    const mismatch = () => Promise.reject(badRequest('the contents of the file do not match its name'));
    let at = file.from;
    const sink = {
      begin: INCREMENTAL_NAME,
      entries: mismatch,
      records: async (records: readonly EncodedRecord[]) => {
        if (this.#signal.aborted) throw this.#signal.reason;
        const timed: TimedRecord[] = [];
        for (const record of records) {
          const { previousHash, time } = decodeRecord(record.bytes);
          if (pointOf({ index: record.index - 1, hash: previousHash }) !== at) return mismatch();
          at = pointOf(record);
          timed.push({ ...record, time });
        }
        await take(timed);
        await pace();
      },
      end: async () => (at === file.to ? undefined : mismatch()),
    };
    return this.#reporting(file, async () => {
      const { taken } = await readVerified(this.#deps, { file, stored, time: file.time }, (state) =>
        readMessages(state, (message) => env.crypto.sha256(message), sink),
      );
      return taken;
    });
  }

  async #reporting<T>(file: BackupFile, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof Refusal && error.status === 400) this.#onRead(file, error.message);
      throw error;
    }
  }
}

/** Changes with the cluster that serves, with its replication role, and with its secondaries. */
function roleOf({ head, own }: StateRead): string {
  return [
    head.epoch.id,
    ...own.map(({ key }) => key).filter((key) => !key.startsWith(REPORTS_PREFIX)),
  ].join();
}
