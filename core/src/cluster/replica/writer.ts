/**
 * One term of a member as the writer of the commit log. Each commit goes to the log first, and then to the local store. When the
 * two may differ, the state machine fails: the node steps down, and learns the outcome as a follower. A `swap` commit replaces
 * all data with a copy (a generation) that the members have fetched, and a `compact` commit makes them erase deleted data from
 * their files. The tail is the position up to which the log is trimmed.
 */

import { messageOf } from '@holdfast/api/values';
import type { Env } from '../../base/env.ts';
import { Fault } from '../../base/refusal.ts';
import {
  Backpressure,
  FencedError,
  type FencingToken,
  NoFreeSpace,
  type SpacePriority,
  type Write,
} from '../../storage/engine/engine.ts';
import type { Content } from '../../storage/ledger/content.ts';
import type { LogMark } from '../../storage/ledger/member/store-status.ts';
import type { StateMachine } from '../../storage/ledger/state-machine.ts';
import {
  type Changes,
  type Command,
  changesIn,
  decodeCommit,
  encodeCommit,
  type LogPosition,
  NO_CHANGES,
} from './commit.ts';
import type { CommitLog } from './commit-log.ts';
import type { LocalStore } from './local-store.ts';
import type { Peer, Peers } from './peers.ts';
import {
  bytesBetween,
  isLogFull,
  isWorthTrimming,
  type LogLimits,
  type LogState,
  trimPoint,
} from './retention.ts';

export type WriterDeps = {
  readonly env: Env;
  readonly local: LocalStore;
  readonly log: CommitLog;
  readonly peers: Peers;
  readonly limits: LogLimits;
  readonly multiplier: number;
  /** The peers and this node. */
  nodes(): readonly Peer[];
};

/** How long a commit waits for the stores of a majority before it is refused, ms. */
const FULL_LOG_MS_MAX = 10_000;
const FULL_LOG_POLL_MS = 100;
const COMPACTION_POLL_MS = 1000;

export class Writer {
  readonly deps: WriterDeps;
  readonly machine: StateMachine;
  readonly #fence: FencingToken;
  #tail: LogMark;
  #logStart: number;
  #isAnnounced = false;

  /** Starts a term. The store must be at the end of the log, which `fence` has closed to earlier writers. */
  static async open(deps: WriterDeps, fence: FencingToken): Promise<Writer> {
    const { log, local } = deps;
    const { oldest } = await log.read(local.position.sequence + 1, 1, 'local');
    const [bytes] = (await log.read(oldest, 1, 'local')).commits;
    const first = bytes && decodeCommit(bytes, local.machine.sha256);
    return new Writer(deps, fence, first?.previous ?? { sequence: oldest - 1, bytes: local.position.bytes });
  }

  private constructor(deps: WriterDeps, fence: FencingToken, tail: LogMark) {
    this.deps = deps;
    this.machine = deps.local.machine;
    this.#fence = fence;
    this.#tail = tail;
    this.#logStart = tail.sequence + 1;
  }

  /** The oldest commit that is sure to be kept: a trim counts from the moment when it is sent. */
  get logStart(): number {
    return this.#logStart;
  }

  /**
   * Appends the `takeover` commit, with which each term begins. If the disks are full, that is postponed to the next commit, so
   * that the node serves reads meanwhile. Call this and the next three methods only while holding the state machine's `exclusive`
   * lock.
   */
  async announce(): Promise<void> {
    await this.propose({ kind: 'takeover' }).catch((error: unknown) => {
      if (!(error instanceof NoFreeSpace)) throw error;
    });
  }

  /** Commits the rows of a draft, which lead to `content`. */
  async commit(writes: readonly Write[], content: Content, need: SpacePriority): Promise<void> {
    const { local, limits } = this.deps;
    if (need !== 'urgent' && bytesBetween(this.#tail, local.position) > limits.bytesMax)
      await this.#awaitStores();
    const settles = this.machine.content.repairing && !content.repairing;
    const command: Command = settles ? { kind: 'write', settled: content.head } : { kind: 'write' };
    await this.#append(command, changesIn(writes, content), content, need, (position) =>
      local.commit(writes, position),
    );
  }

  /** Appends a commit that changes no entry. */
  propose(command: Command): Promise<void> {
    const { local } = this.deps;
    return this.#append(command, NO_CHANGES, this.machine.content, 'urgent', (position) =>
      local.commit([], position),
    );
  }

  /** Makes the prepared generation, which has `content`, the current one on every node. */
  swap(content: Content): Promise<void> {
    const { local } = this.deps;
    return this.#append({ kind: 'swap' }, NO_CHANGES, content, 'urgent', (position) =>
      local.switchTo(content, { position, compacted: local.compacted }),
    );
  }

  /** Deletes the commits that the members no longer need, if there are enough of them or they hold data that must be erased. */
  async trim(): Promise<void> {
    const { local, limits } = this.deps;
    const point = trimPoint(this.#state(), limits);
    if (point.sequence <= this.#tail.sequence) return;
    const isErasing = this.#tail.sequence < Math.max(local.position.compact, local.position.swapped ?? 0);
    if (!isErasing && !isWorthTrimming(this.#tail, point, limits)) return;
    this.#logStart = Math.max(this.#logStart, point.sequence);
    await this.deps.log.trim(point.sequence, this.#fence).catch(async (error: unknown) => {
      // Fail now. An idle writer would otherwise learn that its fencing token is invalid only by failing the next client's write.
      if (error instanceof FencedError) await this.machine.exclusive(async () => this.machine.fail(error));
      throw error;
    });
    if (point.sequence > this.#tail.sequence) this.#tail = point;
  }

  /** Erases deleted data from the files of every node, and from the log. It waits for nodes that are down. */
  async compact(): Promise<boolean> {
    const { local, log, nodes } = this.deps;
    await this.machine.exclusive(() => this.propose({ kind: 'compact' }));
    const { compact } = local.position;
    const isDone = ({ status }: Peer) =>
      status !== undefined && status.compacted >= compact && status.copy === undefined;
    while (this.#tail.sequence < compact || !nodes().every(isDone)) await this.poll(COMPACTION_POLL_MS);
    return log.compact();
  }

  /** Asks the peers for their status after `ms`. Rejects when the term has ended. */
  async poll(ms: number): Promise<void> {
    const { env, peers } = this.deps;
    // A silent peer must not delay the responses of the others.
    void peers.refresh();
    await env.timers.sleep(ms);
    if (this.machine.failure !== undefined) throw this.machine.failure;
  }

  async #append(
    command: Command,
    changes: Changes,
    content: Content,
    need: SpacePriority,
    store: (position: LogPosition) => Promise<void>,
  ): Promise<void> {
    const { local, log } = this.deps;
    const { machine } = this;
    if (machine.failure !== undefined) throw machine.failure;
    if (!this.#isAnnounced && command.kind !== 'takeover') await this.propose({ kind: 'takeover' });
    const { bytes, position } = encodeCommit(local.position, command, changes, content, machine.sha256);
    try {
      await machine.onDisk(local.store.checkFreeSpace(content.rows.generation, bytes.length, need));
      await machine.onDisk(log.append(position.sequence, bytes, this.#fence, need));
    } catch (error) {
      throw error instanceof NoFreeSpace ? error : machine.fail(error);
    }
    try {
      await store(position);
      this.#isAnnounced = true;
    } catch (error) {
      // NoFreeSpace would promise that nothing was written.
      throw machine.fail(
        new Fault(
          `the cluster has stored the last writes, but this node has not: ${messageOf(error)}`,
          error,
        ),
      );
    }
  }

  async #awaitStores(): Promise<void> {
    const { env, limits, multiplier } = this.deps;
    const deadline = env.clock.monotonic() + FULL_LOG_MS_MAX * multiplier;
    while (isLogFull(this.#state(), limits)) {
      if (env.clock.monotonic() >= deadline)
        throw new Backpressure('the Raft log is full', 'a majority of the voters has applied it');
      await this.poll(FULL_LOG_POLL_MS);
    }
  }

  #state(): LogState {
    return { nodes: this.deps.nodes(), tail: this.#tail, end: this.deps.local.position };
  }
}
