/**
 * Runs a performance secondary: it follows its primary, if it has one, and forwards calls to it. A former primary is a secondary
 * without a primary. It keeps its certificates (`row.former`) to tell callers of the newest epoch. If this cluster once replaced
 * a primary that has not rejoined (`row.formerly`), it keeps announcing the epoch there.
 */

import { Jobs } from '../../../base/jobs.ts';
import { RECONNECT_REFUSED_MS } from '../../../base/limits.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Json } from '../../../model/logical/request.ts';
import { ALL_MOUNTS } from '../../../model/mounts/mount-set.ts';
import { FilteredIndex } from '../../../storage/ledger/merkle/filtered-index.ts';
import { type PrimaryLink, withRenewalOf } from '../../link/primary-link.ts';
import { sendLast } from '../../skeleton/cluster-port.ts';
import type { PerformanceDeps } from '../deps.ts';
import { announceEpoch } from '../fencing/announcer.ts';
import type { SharedDataFencer } from '../fencing/fencer.ts';
import { type NewerPrimary, replacedText } from '../fencing/newer-primary.ts';
import { hasReached, type Loss } from '../fencing/promotion.ts';
import { selectionOf } from '../filters/selection.ts';
import { type PerformancePort, performancePort, type ServePeer } from '../protocol/cluster-port.ts';
import type { EpochReport } from '../protocol/frames.ts';
import {
  compareEpochs,
  loadRole,
  NO_EPOCH,
  type SecondaryRow,
  stalenessOf,
  storeRole,
  type WalPoint,
} from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import type { Applier } from './applier.ts';
import { NoPrimary, refusalIn } from './calls.ts';
import { ChangeReceiver } from './change-receiver.ts';
import { followedIn } from './connect.ts';
import { PerformanceFollower } from './follower.ts';
import type { Contact } from './receiver.ts';

export type CallResult = {
  readonly body: Json;
  /** What the call wrote or read is at or before this index of the primary's WAL. */
  readonly index: number;
  /** Whether this cluster has applied up to that index. */
  readonly isApplied: boolean;
  /** Re-evaluates `isApplied` later, even over another connection or after a restart of the role. */
  readonly hasArrived: () => boolean;
};

export class PerformanceSecondaryRole {
  readonly kind = 'secondary';
  readonly row: SecondaryRow;
  readonly applier: Applier;
  readonly follower: PerformanceFollower<ChangeReceiver> | undefined;
  /** Unix time in ms. */
  readonly started: number;
  readonly #deps: PerformanceDeps;
  readonly #scope: Scope = createScope();
  readonly #index: FilteredIndex;
  readonly #fencer: SharedDataFencer;
  /** The cluster port of a former primary, which reports the newest epoch to every caller. */
  readonly #port: PerformancePort | undefined;
  /** The last shared write of this secondary's primary, once that has stopped. */
  #primaryStoppedAt: WalPoint | undefined;

  constructor(deps: PerformanceDeps, row: SecondaryRow, applier: Applier, fencer: SharedDataFencer) {
    this.row = row;
    this.applier = applier;
    this.started = deps.env.clock.now();
    this.#deps = deps;
    this.#fencer = fencer;
    const answer: ServePeer = async (channel, first, pin) =>
      sendLast(channel, (await fencer.onPeerFrame(first, pin)).report);
    this.#port = row.former && performancePort(deps, { certificates: row.former }, this.#scope, answer);
    const { barrier } = deps;
    this.#index = new FilteredIndex(barrier.ledger, deps.env, selectionOf(ALL_MOUNTS));
    const storeLink = (link: PrimaryLink) =>
      barrier.transact(async (tx) => {
        const stored = await loadRole(tx);
        if (stored.mode === 'secondary') storeRole(tx, { ...stored, link: withRenewalOf(link, stored.link) });
      });
    const primaryStopped = async ({ claim, stoppedAt }: EpochReport) => {
      this.#primaryStoppedAt = stoppedAt;
      await fencer.learn(claim);
    };
    const parts = {
      deps,
      followed: () => followedIn(barrier),
      receiver: (contact: Contact) => new ChangeReceiver(contact, { barrier, applier }),
      storeLink,
      primaryStopped,
      givesUp: false,
    };
    this.follower = row.link && new PerformanceFollower(parts, { ...row, link: row.link });
  }

  async start(): Promise<void> {
    const { follower, row } = this;
    const finish = () => this.applier.finishApplying();
    await finish().catch(() => undefined);
    // A disk that was full can also recover without a primary.
    new Jobs(this.#deps.env, 'replication', this.#scope).every(RECONNECT_REFUSED_MS, {
      name: 'finish the interrupted sync',
      failure: ['error', 'could not finish the interrupted sync; retrying'],
      run: finish,
    });
    await this.#port?.open();
    if (row.formerly !== undefined)
      announceEpoch(this.#scope, { deps: this.#deps, fencer: this.#fencer, link: row.formerly });
    if (follower === undefined) return;
    follower.startRenewals(this.#scope);
    const log = this.#deps.env.log.named('replication');
    this.#scope.run(
      (signal) => follower.run(signal),
      (error) => log.write('error', 'performance replication stopped', { error: String(error) }),
    );
  }

  async stop(): Promise<void> {
    this.#index.close();
    await this.#scope.end();
    await this.#port?.close();
  }

  /** A newer primary than the one whose data this cluster has. */
  newerPrimary(): NewerPrimary | undefined {
    const { newer } = this.#fencer;
    return newer && compareEpochs(newer.epoch, this.applier.progress.epoch ?? NO_EPOCH) > 0
      ? newer
      : undefined;
  }

  /**
   * Returns the message for refused shared writes if there is a newer primary that this cluster does not follow yet, and
   * otherwise undefined.
   */
  replacedText(): string | undefined {
    const newer = this.newerPrimary();
    return newer && replacedText(newer, this.row.former !== undefined);
  }

  /** Returns what a promotion would lose now. */
  loss(): Loss {
    const newer = this.newerPrimary();
    if (newer !== undefined) return { kind: 'epoch', newer };
    const { progress } = this.applier;
    const isComplete = !progress.partial && hasReached(progress.position, this.#primaryStoppedAt);
    if (isComplete || this.row.former !== undefined) return { kind: 'nothing' };
    return { kind: 'latest', ms: stalenessOf(progress, this.#deps.env.clock.now()) };
  }

  /** The maximum age of the shared data; 0 while the last heartbeat found nothing missing. */
  lagMs(): number | undefined {
    return this.follower?.session?.lagMs() ?? stalenessOf(this.applier.progress, this.#deps.env.clock.now());
  }

  resetIndexes(): void {
    this.#index.reset();
    this.follower?.session?.resetIndex();
  }

  /** The Merkle root of the shared data here. */
  async root(): Promise<string> {
    const compared = await this.follower?.session?.root().catch(() => undefined);
    return compared ?? (await this.#index.snapshot()).root;
  }

  /**
   * Sends a call to the primary, once, then waits up to `waitMs` for its effects to arrive. Rejects with the primary's Refusal,
   * NoPrimary or OutcomeUnknown. `completeAt` returns the time up to which this cluster has every write, even after this role has
   * been restarted.
   */
  async call(name: string, body: Json, waitMs: number, completeAt: () => number): Promise<CallResult> {
    const { clock, timers } = this.#deps.env;
    const session = this.follower?.session;
    if (session === undefined || session.isSilent)
      throw new NoPrimary(stalenessOf(this.applier.progress, clock.now()), this.replacedText());
    if (session.isPaused) throw new NoPrimary(this.lagMs(), PERFORMANCE_TEXT.pausedByPrimary);
    const reply = await session.call(name, body);
    const { index } = reply;
    const answered = clock.now();
    const hasArrived = () =>
      session.applied.value >= index || (completeAt() > answered && completeAt() <= clock.now());
    // A refusal waits too: after a check-and-set conflict the client reads the newer version.
    const isApplied = await session.applied.reachedWithin(index, waitMs, timers, session.signal);
    const refusal = refusalIn(reply);
    if (refusal !== undefined) throw refusal;
    return { body: reply.body, index, isApplied, hasArrived };
  }
}
