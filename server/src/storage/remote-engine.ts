/** Code shared by the PostgreSQL and etcd engines: their limits and timeouts, the checks of each call, and one commit at a time. */
import type { Bytes } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { Mutex } from '@holdfast/core/base/mutex';
import { Fault } from '@holdfast/core/base/refusal';
import {
  assertBatch,
  assertRange,
  ENGINE_LIMITS,
  type EngineLimits,
  type Entry,
  type FencingToken,
  type Key,
  type Range,
  type RowEngine,
  type SpacePriority,
  type Write,
} from '@holdfast/core/storage/engine/engine';
import { BatchedReads } from './batched-reads.ts';
import type { WriterRow } from './writer-row.ts';

/** How long a read or a commit waits for a database that is unavailable, ms: a restart, a failover or an election. */
export const OUTAGE_WAIT_MS_MAX = 15_000;
/** The shorter wait once writes are being refused, so that requests do not pile up. */
export const READ_ONLY_WAIT_MS_MAX = 1000;
/** How long a commit whose response was lost tries to learn whether it was applied, ms. */
export const UNKNOWN_OUTCOME_MS_MAX = 60_000;
/** Attempts of a takeover that races with other nodes. */
export const TAKE_OVERS_MAX = 100;

/** The rows of one commit. An undefined value deletes. */
export type Changes = ReadonlyMap<Key, Bytes | undefined>;

/** A serializable read may lack the last commits of other nodes. It is the default, where the database has such reads. */
export type Consistency = 'serializable' | 'linearizable';

export abstract class RemoteEngine implements RowEngine {
  abstract readonly type: string;
  readonly limits: EngineLimits = ENGINE_LIMITS;
  readonly #reads = new BatchedReads((keys) => this.readMany(keys));
  readonly #commits = new Mutex();
  #retreated = new AbortController();
  #closed = false;

  async get(key: Key): Promise<Bytes | undefined> {
    this.#requireOpen();
    return this.#reads.get(key);
  }

  /** Reads `keys` linearizably, so that the result includes the last commits of other nodes. */
  async latest(keys: readonly Key[]): Promise<readonly (Bytes | undefined)[]> {
    this.#requireOpen();
    return this.readMany(keys, 'linearizable');
  }

  async range(range: Range): Promise<readonly Entry[]> {
    this.#requireOpen();
    assertRange(range, this.limits);
    return this.readRange(range);
  }

  /** Makes this engine the writer, and returns its fencing token. */
  async acquire(): Promise<FencingToken> {
    this.#requireOpen();
    const { retreated } = this;
    return { token: (await this.#commits.run(() => this.takeOver(retreated))).fence };
  }

  async commit(
    writes: readonly Write[],
    fence: FencingToken,
    need: SpacePriority = 'ordinary',
  ): Promise<void> {
    this.#requireOpen();
    assertBatch(writes, this.limits);
    // Neither database lets one transaction write a key twice. The last write wins.
    return this.#commits.run(
      this.prepare(new Map(writes.map(({ key, value }) => [key, value])), fence, need),
    );
  }

  /** Gives up the writer's role. Takeovers and commits that are waiting for the database stop waiting. */
  retreat(): void {
    this.#retreated.abort();
    this.#retreated = new AbortController();
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.retreat();
    await this.#commits.idle();
  }

  /** A Raft node that stops without a quorum closes its storage while jobs still use it, so a late call is no bug. */
  #requireOpen(): void {
    if (this.#closed) throw new Fault('the storage is closed');
  }

  protected get isClosed(): boolean {
    return this.#closed;
  }

  /** Aborted by the next `retreat`. */
  protected get retreated(): Signal {
    return this.#retreated.signal;
  }

  protected abstract readMany(
    keys: readonly Key[],
    consistency?: Consistency,
  ): Promise<readonly (Bytes | undefined)[]>;

  protected abstract readRange(range: Range): Promise<readonly Entry[]>;

  protected abstract takeOver(retreated: Signal): Promise<WriterRow>;

  /** Prepares a commit. The returned function runs when all earlier commits have finished. */
  protected abstract prepare(changes: Changes, fence: FencingToken, need: SpacePriority): () => Promise<void>;
}
