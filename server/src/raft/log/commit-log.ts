/**
 * The Raft cluster's log of commits, stored in the etcd that its nodes run. The writer row is an etcd key with the current
 * writer's fencing token and the log's bounds, `oldest` and `last`. A large commit is stored in several parts. `takeOver` makes
 * this node the writer, and `retreat` gives that up. The `need` of an append is its priority for disk space: an urgent one may
 * use the reserve, and an ordinary one may not.
 *
 * Invariants
 *   -    Every change is a transaction of `storage/etcd/writer.ts`, which checks the writer row.
 *   -    The transaction with the last part of a commit moves `last`. Parts after `last` are never read.
 */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import type { CommitLog, LogConsistency, LogPage } from '@holdfast/core/cluster/replica/commit-log';
import { FencedError, type FencingToken, type SpacePriority } from '@holdfast/core/storage/engine/engine';
import type { Operation } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { EtcdProblem } from '../../storage/etcd/problem.ts';
import { WriteStop } from '../../storage/etcd/write-stop.ts';
import { guardedWrite, takeOver, type WaitOptions } from '../../storage/etcd/writer.ts';
import { OUTAGE_WAIT_MS_MAX } from '../../storage/remote-engine.ts';
import type { LogBounds, WriterRow } from '../../storage/writer-row.ts';
import { boundsIn } from './format.ts';
import { commitKey, deleteCommits, deleteParts, encodeStored, partKey, partsOf, WRITER_KEY } from './keys.ts';
import { DamagedLog, LogReader } from './read.ts';

/** How long a write waits for a member once writes are being refused, so that requests do not pile up, ms. */
const READ_ONLY_WAIT_MS_MAX = 3000;
/** etcd applies one transaction at a time, so an append waits for the deletion of this many commits. */
const TRIM_COMMITS_MAX = 2048;
/** Parts per transaction: 512 KiB. */
const PARTS_MAX = 8;

export type LogOptions = {
  readonly log?: Log;
  /** Returns the reason if the members' disks have no space for a commit. */
  readonly whyDiskFull?: (need: SpacePriority) => string | undefined;
  /** Implements `CommitLog.compact`. */
  readonly erase?: () => Promise<boolean>;
  /** Rejects unless the member that this node writes through agrees with the others. */
  readonly confirm?: () => Promise<void>;
  /** Called when a member returned a damaged log. It need not be the local one. The last read began at the commit `from`. */
  readonly onDamage?: (reason: string, from: number) => void;
};

export type EtcdCommitLog = CommitLog & { readonly isWriter: boolean };

/** Creates the log, which needs no quorum. The caller owns the client. */
export function etcdCommitLog(client: EtcdClient, options: LogOptions = {}): EtcdCommitLog {
  return new EtcdLog(client, options);
}

class EtcdLog implements EtcdCommitLog {
  readonly #client: EtcdClient;
  readonly #options: LogOptions;
  readonly #reader: LogReader;
  readonly #stop: WriteStop;
  readonly #writes = new Mutex();
  readonly #erasures = new Mutex();
  #retreated = new AbortController();
  /** Defined while this node may write. */
  #writerRow: WriterRow | undefined;
  /** Whether a refused append has left parts after `last`. */
  #hasLeftovers = false;
  #readFrom = 0;

  constructor(client: EtcdClient, options: LogOptions) {
    this.#client = client;
    this.#options = options;
    this.#reader = new LogReader(client);
    this.#stop = new WriteStop(options.log);
  }

  get isWriter(): boolean {
    return this.#writerRow !== undefined;
  }

  takeOver(): Promise<FencingToken> {
    const waiting = this.#waitOptions(OUTAGE_WAIT_MS_MAX);
    return this.#writes.run(async () => {
      this.#writerRow = undefined;
      await this.#options.confirm?.();
      const { writerRow } = await takeOver(this.#client, WRITER_KEY, waiting, (found) => {
        const log = boundsIn(found);
        return { log, operations: [deleteParts(log.last + 1, 0)] };
      });
      if (waiting.signal.aborted) throw new Fault('this node gave up writing while it took over the storage');
      this.#writerRow = writerRow;
      return { token: writerRow.fence };
    });
  }

  append(sequence: number, commit: Bytes, fence: FencingToken, need: SpacePriority): Promise<void> {
    return this.#writes.run(async () => {
      const { last } = boundsIn(this.#requireWriterRow(fence));
      if (sequence !== last + 1)
        throw new FencedError(`commit ${sequence} does not follow the Raft log, which ends at ${last}`);
      this.#requireDiskSpace(need);
      try {
        await this.#append(sequence, commit, fence);
      } catch (error) {
        this.#hasLeftovers = true;
        if (!(error instanceof EtcdProblem)) throw error;
        // etcd exits when its disk is full.
        this.#requireDiskSpace('ordinary');
        throw this.#stop.refuse(error.message, 'etcd is writable again');
      }
      if (need === 'ordinary') this.#stop.end();
    });
  }

  async read(from: number, bytesMax: number, consistency: LogConsistency): Promise<LogPage> {
    this.#readFrom = from;
    try {
      return await this.#reader.read(from, bytesMax, consistency);
    } catch (error) {
      if (error instanceof DamagedLog) this.reportDamage(error.message);
      throw error;
    }
  }

  async trim(sequence: number, fence: FencingToken): Promise<void> {
    for (let isDone = false; !isDone;) {
      isDone = await this.#writes.run(async () => {
        const bounds = boundsIn(this.#requireWriterRow(fence));
        const goal = Math.min(sequence, bounds.last + 1);
        const oldest = Math.min(goal, bounds.oldest + TRIM_COMMITS_MAX);
        if (oldest > bounds.oldest)
          await this.#write(fence, deleteCommits(bounds.oldest, oldest), { oldest });
        return oldest === goal;
      });
    }
  }

  retreat(): void {
    this.#writerRow = undefined;
    this.#retreated.abort();
    this.#retreated = new AbortController();
  }

  compact(): Promise<boolean> {
    return this.#erasures.run(async () => (await this.#options.erase?.()) ?? false);
  }

  reportDamage(reason: string): void {
    this.#options.onDamage?.(reason, this.#readFrom);
  }

  async #append(sequence: number, commit: Bytes, fence: FencingToken): Promise<void> {
    const parts = partsOf(commit).map(
      (value, i): Operation => ({ put: { key: partKey(sequence, i), value } }),
    );
    let at = 0;
    for (; parts.length - at > PARTS_MAX; at += PARTS_MAX)
      await this.#write(fence, parts.slice(at, at + PARTS_MAX), {});
    const closing = [...parts.slice(at), { put: { key: commitKey(sequence), value: encodeStored(commit) } }];
    if (this.#hasLeftovers) closing.push(deleteParts(sequence, parts.length));
    await this.#write(fence, closing, { last: sequence });
    this.#hasLeftovers = false;
  }

  /** Rejects with EtcdProblem only if nothing was written. Any other rejection invalidates the fencing token. */
  async #write(
    fence: FencingToken,
    operations: readonly Operation[],
    moved: Partial<LogBounds>,
  ): Promise<void> {
    const writerRow = this.#requireWriterRow(fence);
    const waiting = this.#waitOptions(this.#stop.isStopped ? READ_ONLY_WAIT_MS_MAX : OUTAGE_WAIT_MS_MAX);
    try {
      const written = await guardedWrite(this.#client, WRITER_KEY, writerRow, operations, waiting, {
        ...boundsIn(writerRow),
        ...moved,
      });
      if (!waiting.signal.aborted) this.#writerRow = written.writerRow;
    } catch (error) {
      if (!(error instanceof EtcdProblem)) this.#writerRow = undefined;
      else if (waiting.signal.aborted) throw new FencedError('this node gave up writing');
      throw error;
    }
  }

  #requireWriterRow(fence: FencingToken): WriterRow {
    if (this.#writerRow?.fence !== fence.token)
      throw new FencedError('another writer has taken over the storage');
    return this.#writerRow;
  }

  #requireDiskSpace(need: SpacePriority): void {
    const diskFull = this.#options.whyDiskFull?.(need);
    if (diskFull !== undefined) throw this.#stop.refuse(diskFull, 'the disk is writable again');
  }

  /**
   * Options for a write. If its outcome is unknown, it waits without limit, because giving up would end the active role and so
   * stop reads too. The leader lease stops a node that is cut off.
   */
  #waitOptions(timeoutMs: number): WaitOptions {
    return { timeoutMs, signal: this.#retreated.signal, unsureMsMax: Number.POSITIVE_INFINITY };
  }
}
