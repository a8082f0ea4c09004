/**
 * This node's part in the conversion from the storage format of 0.2.0. It copies the rows from etcd into the embedded store,
 * keeps the copy current, and starts again if the copy diverges. Once the rows are frozen (read-only), it completes the copy.
 */
import { messageOf } from '@holdfast/api/values';
import { Backoff } from '../../../base/backoff.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { FailureLog } from '../../../base/failure-log.ts';
import { Mutex } from '../../../base/mutex.ts';
import { Fault } from '../../../base/refusal.ts';
import type { ConversionReport } from '../../../model/ha/nodes.ts';
import { NoFreeSpace, type StorageEngine } from '../../../storage/engine/engine.ts';
import { readHead } from '../../../storage/ledger/layout/generations.ts';
import type { RowKeys } from '../../../storage/ledger/layout/rows.ts';
import { Divergence } from '../../../storage/ledger/ledger.ts';
import type { RaftHost } from '../host.ts';
import { currentRows } from './frozen-rows.ts';
import { COPY_GENERATION, LiveCopy, type LiveCopyDeps } from './live-copy.ts';

export type PreparationDeps = Pick<LiveCopyDeps, 'store'> & {
  readonly env: Env;
  readonly host: Pick<RaftHost, 'hasFreeSpace'>;
  readonly source: StorageEngine;
};

/**
 * The copy stops this many bytes before the disk is too full for the cluster's writes. The Merkle index, which is built
 * afterwards, takes INDEX_BYTES for each row.
 */
const RESERVE_BYTES = 32 * 1024 * 1024;
const INDEX_BYTES = 160;
/** Bounds of the exponential backoff after a failed copy, ms. Each attempt reads much data. */
const RETRY_MS_MIN = 5000;
const RETRY_MS_MAX = 300_000;
const THROTTLE_MS_MAX = 500;
const PROGRESS_LOG_MS = 5000;

const DAMAGED = 'its data does not match the Merkle root; see sys/replication/merkle-check';

const COPY_FAILED = 'could not copy the data into the store of this node; retrying';

export class Preparation {
  report: ConversionReport = { state: 'copying', detail: 'it has not begun its copy' };
  hasBegun = false;
  readonly #deps: PreparationDeps;
  readonly #signal: Signal;
  readonly #mutex = new Mutex();
  readonly #problem: FailureLog;
  #copy: LiveCopy | undefined;
  readonly #backoff = new Backoff(RETRY_MS_MIN, RETRY_MS_MAX);
  #retryAt = 0;
  #isFinishing = false;

  constructor(deps: PreparationDeps, signal: Signal) {
    this.#deps = deps;
    this.#signal = signal;
    this.#problem = new FailureLog(deps.env.clock, deps.env.log.named('raft'));
  }

  /** Brings the copy up to date. `report` has the outcome. */
  advance(): Promise<void> {
    const { env, source } = this.#deps;
    this.hasBegun = true;
    return this.#mutex.run(async () => {
      if (this.#isFinishing || env.clock.monotonic() < this.#retryAt) return;
      try {
        const { keys } = await currentRows(env, source);
        if ((await this.#headOf(keys))?.repairing)
          this.report = { state: 'blocked', detail: 'a Merkle sync is in progress' };
        else if ((await this.#follows(keys)) || ((await this.#build(keys)) && (await this.#mustFollow(keys))))
          this.report = { state: 'ready', detail: '' };
        else await this.#giveUp({ state: 'damaged', detail: DAMAGED });
      } catch (error) {
        if (this.#signal.aborted) throw this.#signal.reason;
        if (error instanceof NoFreeSpace)
          return this.#giveUp({
            state: 'blocked',
            detail: 'its disk has no room for a second copy of the data',
          });
        this.report = { state: 'blocked', detail: messageOf(error) };
        this.#problem.failed('warn', COPY_FAILED, error);
      }
    });
  }

  /** Rejects unless the copy equals the rows. Call it only while nobody writes. */
  confirm(keys: RowKeys): Promise<void> {
    if (this.report.state !== 'ready') return Promise.reject(new Fault(this.report.detail));
    return this.#mutex.run(async () => void (await this.#mustFollow(keys)));
  }

  /**
   * Completes the copy from the frozen rows, and returns its generation. A copy of damaged rows is damaged too, and the replica
   * replaces it later. Returns undefined if the rows are being deleted, or if they do not fit on the disk and another node has
   * the data (`hasSource`). The node then never reads the rows again.
   */
  finish(keys: RowKeys, hasSource: () => boolean): Promise<number | undefined> {
    this.#isFinishing = true;
    return this.#mutex.run(async () => {
      try {
        if (!(await this.#follows(keys))) await this.#build(keys);
        await this.#copy?.copyOwn();
        await this.#copy?.close();
        return COPY_GENERATION;
      } catch (error) {
        if (!(error instanceof Divergence || error instanceof NoFreeSpace)) throw error;
        await this.#copy?.discard();
        if (error instanceof NoFreeSpace && !hasSource()) {
          await this.#deps.env.timers.sleep(RETRY_MS_MIN, this.#signal);
          throw error;
        }
        return undefined;
      }
    });
  }

  close(): Promise<void> {
    return this.#mutex.run(async () => this.#copy?.close());
  }

  async #follows(keys: RowKeys): Promise<boolean> {
    if (this.#copy?.keys.generation !== keys.generation) return false;
    try {
      await this.#copy.follow();
      return true;
    } catch (error) {
      if (error instanceof Divergence) return false;
      throw error;
    }
  }

  async #mustFollow(keys: RowKeys): Promise<true> {
    if (await this.#follows(keys)) return true;
    throw new Fault('the data was replaced or repaired during the copy');
  }

  async #build(keys: RowKeys): Promise<boolean> {
    const { env, host } = this.#deps;
    const { clock, timers } = env;
    let [resumed, logged] = [clock.monotonic(), Number.NEGATIVE_INFINITY];
    const step = async (rows: number) => {
      if (!(await host.hasFreeSpace(RESERVE_BYTES + rows * INDEX_BYTES)))
        throw new NoFreeSpace('no space left on device');
      this.report = { state: 'copying', detail: `it is copying the data (${rows} rows so far)` };
      if (clock.monotonic() - logged >= PROGRESS_LOG_MS) {
        logged = clock.monotonic();
        env.log
          .named('raft')
          .write('info', 'copying the data from etcd into the store of this node', { rows });
      }
      // Half of the time is left to requests.
      await timers.sleep(
        this.#isFinishing ? 0 : Math.min(clock.monotonic() - resumed, THROTTLE_MS_MAX),
        this.#signal,
      );
      resumed = clock.monotonic();
    };
    await this.#copy?.discard();
    await step(0);
    this.#copy = new LiveCopy({ ...this.#deps, step }, keys);
    return this.#copy.build();
  }

  async #giveUp(report: ConversionReport): Promise<void> {
    this.report = report;
    this.#problem.failed('warn', COPY_FAILED, report.detail);
    this.#retryAt = this.#deps.env.clock.monotonic() + this.#backoff.next();
    await this.#copy?.discard();
  }

  #headOf(keys: RowKeys): ReturnType<typeof readHead> {
    const { env, source } = this.#deps;
    return readHead(source, keys, (message) => env.crypto.sha256(message));
  }
}
