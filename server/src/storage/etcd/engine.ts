/**
 * The storage engine in etcd. A commit is one transaction, guarded by the writer row, the key that holds the writer's fencing
 * token (writer.ts). One that is too large is staged: stored in pieces, committed by setting one key, and then applied
 * (staging.ts). A commit's `need` is 'ordinary', or 'urgent' if it may exceed the size limit.
 */

import type { Bytes } from '@holdfast/core/base/bytes';
import type { Log, Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import {
  type Entry,
  FencedError,
  type FencingToken,
  type Key,
  type Range,
  type SpacePriority,
} from '@holdfast/core/storage/engine/engine';
import {
  type Changes,
  type Consistency,
  OUTAGE_WAIT_MS_MAX,
  READ_ONLY_WAIT_MS_MAX,
  RemoteEngine,
} from '../remote-engine.ts';
import type { WriterRow } from '../writer-row.ts';
import type { Operation } from './api.ts';
import type { EtcdClient } from './client.ts';
import { isLarge, keyIn, Layout } from './layout.ts';
import { EtcdProblem } from './problem.ts';
import { RangeReader, wholeValue } from './range.ts';
import { applyStaged, encodePiece, grouped, intoPieces, type RequestLimits, sizeOf } from './staging.ts';
import { Views } from './views.ts';
import { WriteStop } from './write-stop.ts';
import { guardedWrite, takeOver, type WaitOptions } from './writer.ts';

/** Estimated database growth per byte written, because pages are not full. */
const GROWTH = 2;

export type EngineOptions = {
  /** As `sys/seal-status` reports it. */
  readonly type: 'raft' | 'etcd';
  readonly prefix: string;
  readonly requestLimits: RequestLimits;
  readonly timeoutMs?: number;
  readonly log?: Log;
  /** Called when etcd has lost a revision that this engine has seen. Commits are refused until the next `acquire`. */
  readonly lost?: (reason: string) => void;
};

/** The state that exists only while this engine is the writer. */
type WriterState = {
  writerRow: WriterRow;
  /** The rows whose values are stored in parts. A write to such a row has to delete the parts. */
  readonly large: Set<Key>;
};

export class EtcdEngine extends RemoteEngine {
  readonly type: string;
  readonly #client: EtcdClient;
  readonly #options: EngineOptions;
  readonly #layout: Layout;
  readonly #views: Views;
  readonly #ranges: RangeReader;
  readonly #stop: WriteStop;
  #writing: WriterState | undefined;
  /** How many bytes ordinary commits may still add, and the reason to report beyond that. */
  #allowance = { bytes: Number.POSITIVE_INFINITY, why: '' };
  /** Bytes that commits have added since the last `limitGrowth`. */
  #added = 0;

  /** The caller owns the client. Closing the engine leaves it open. */
  constructor(client: EtcdClient, options: EngineOptions) {
    super();
    this.type = options.type;
    this.#client = client;
    this.#options = options;
    this.#stop = new WriteStop(options.log);
    this.#layout = new Layout(options.prefix);
    this.#ranges = new RangeReader(this.#layout);
    this.#views = new Views(client, this.#layout, options.timeoutMs ?? OUTAGE_WAIT_MS_MAX, (reason) => {
      this.#writing = undefined;
      options.lost?.(reason);
    });
  }

  get isWriter(): boolean {
    return this.#writing !== undefined;
  }

  /** Ordinary commits are refused with `why` once they have added `bytes` to the database. Deletions are still accepted. */
  limitGrowth(bytes: number, why: string): void {
    // The caller's measurement may lack the latest commits: etcd writes its database in batches.
    this.#allowance = { bytes: bytes - this.#added, why };
    this.#added = 0;
  }

  /** The files belong to an externally managed cluster, so nothing is erased from them. */
  async compact(): Promise<boolean> {
    return false;
  }

  /** Gives up the writer's role, and stops waiting for pending writes. */
  override retreat(): void {
    super.retreat();
    this.#writing = undefined;
  }

  protected readRange(range: Range): Promise<readonly Entry[]> {
    return this.#views.read((view) => this.#ranges.read(view, range));
  }

  protected readMany(
    keys: readonly Key[],
    consistency?: Consistency,
  ): Promise<readonly (Bytes | undefined)[]> {
    return this.#views.read(async (view) => {
      const found = await view(keys.map((key) => ({ key: this.#layout.row(key) })));
      const values: (Bytes | undefined)[] = [];
      for (const [i, key] of keys.entries()) {
        const row = found[i]?.kvs[0];
        values.push(row && (await wholeValue(view, this.#layout, key, row.value)));
      }
      return values;
    }, consistency);
  }

  protected async takeOver(retreated: Signal): Promise<WriterRow> {
    const waiting = { ...this.#waitOptions(), signal: retreated };
    this.#writing = undefined;
    const { writerRow } = await takeOver(this.#client, this.#layout.writer, waiting);
    this.#views.observeRevision(await applyStaged(this.#client, this.#layout, waiting));
    const { kvs } = await this.#client.range(this.#layout.large, waiting);
    if (waiting.signal.aborted) throw new Fault('this node gave up writing while it took over the storage');
    this.#writing = { writerRow, large: new Set(kvs.map(({ key }) => keyIn(this.#layout.large, key))) };
    return writerRow;
  }

  protected prepare(changes: Changes, fence: FencingToken, need: SpacePriority): () => Promise<void> {
    return () => this.#commit(changes, fence, need);
  }

  async #commit(writes: Changes, fence: FencingToken, need: SpacePriority): Promise<void> {
    const writing = this.#writing;
    if (writing?.writerRow.fence !== fence.token)
      throw new FencedError('another writer has taken over the storage');
    const operations: Operation[] = [];
    for (const [key, value] of writes) this.#layout.write(operations, key, value, writing.large.has(key));
    const added = GROWTH * operations.reduce((sum, each) => sum + (each.put ? sizeOf(each) : 0), 0);
    const needsSpace = need === 'ordinary' && added > 0;
    if (needsSpace && added > this.#allowance.bytes)
      throw this.#stop.refuse(this.#allowance.why, 'space is freed');
    this.#allowance.bytes -= added;
    this.#added += added;
    try {
      await this.#write(writing, operations);
    } catch (error) {
      if (error instanceof EtcdProblem)
        throw this.#stop.refuse(describeProblem(error), 'etcd is writable again');
      this.#writing = undefined;
      throw error;
    }
    for (const [key, value] of writes) {
      if (isLarge(value)) writing.large.add(key);
      else writing.large.delete(key);
    }
    if (needsSpace) this.#stop.end();
  }

  /** Commits the operations, staged if they exceed one transaction. Rejects with EtcdProblem only if nothing was committed. */
  async #write(writing: WriterState, operations: readonly Operation[]): Promise<void> {
    const { requestLimits } = this.#options;
    const layout = this.#layout;
    const waiting = this.#waitOptions();
    const step = async (some: readonly Operation[]) => {
      const { writerRow, revision } = await guardedWrite(
        this.#client,
        layout.writer,
        writing.writerRow,
        some,
        waiting,
      );
      writing.writerRow = writerRow;
      this.#views.observeRevision(revision);
    };
    const pieces = intoPieces(operations, requestLimits);
    if (pieces.length === 1) return step(grouped(operations, requestLimits));
    for (const [i, piece] of pieces.entries()) {
      await step([{ put: { key: layout.piece(i), value: encodePiece(piece, requestLimits) } }]);
    }
    // A commit that failed before its commit point may have left more pieces.
    const leftOver = { key: layout.piece(pieces.length), rangeEnd: layout.pieces.rangeEnd };
    await step([{ put: { key: layout.staged } }, { delete: leftOver }]);
    try {
      this.#views.observeRevision(
        await applyStaged(this.#client, layout, { ...waiting, timeoutMs: OUTAGE_WAIT_MS_MAX }),
      );
    } catch (error) {
      throw new Fault(
        `etcd stored the last writes, but did not apply them: ${(error as Error).message}`,
        error,
      );
    }
  }

  #waitOptions(): WaitOptions {
    const { timeoutMs = OUTAGE_WAIT_MS_MAX } = this.#options;
    const signal = this.retreated;
    return { timeoutMs: this.#stop.isStopped ? READ_ONLY_WAIT_MS_MAX : timeoutMs, signal };
  }
}

function describeProblem({ reason, message }: EtcdProblem): string {
  if (reason !== 'too-large' && reason !== 'too-many-operations') return message;
  return `${message} (etcd needs at least its default --max-request-bytes and --max-txn-ops)`;
}
