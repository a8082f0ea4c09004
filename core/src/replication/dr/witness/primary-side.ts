/**
 * Automatic failover on a primary, from the start of its role to its stop. It gathers the facts for `Arming`, and runs the
 * `Renewer`. No heartbeat waits for the witness. On a cluster without settings it runs no task.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { repeat } from '../../../base/repeat.ts';
import { orAborted, type Scope } from '../../../base/scope.ts';
import type { Moment, SessionView } from '../primary/session-view.ts';
import { failoverIn } from '../rows.ts';
import type { LeaseWitness } from '../safety/lease-witness.ts';
import { ageMs, momentOf } from '../safety/quorum.ts';
import { Arming } from './arming.ts';
import { Backlog } from './backlog.ts';
import type { WitnessClient } from './client.ts';
import { CommitCheck } from './commit-check.ts';
import type { FailoverTerms } from './messages.ts';
import { obstacleOf } from './obstacle.ts';
import type { WitnessParts } from './parts.ts';
import { Renewer, type RenewerDeps } from './renewer.ts';
import type { FailoverSettings } from './settings.ts';
import { REASON } from './texts.ts';
import { ANSWER_MS_MAX, BRIEF_MS_MAX, pollMs, REGAIN_MS_MAX, TICK_MS } from './timing.ts';

/** What a pong requests. */
export type Asked = {
  readonly leaseMs: number | undefined;
  readonly failover?: FailoverTerms;
  /** Called at the secondary's grant. */
  readonly answered?: () => void;
};

export class PrimarySide implements LeaseWitness {
  readonly renewer: Renewer;
  readonly client: WitnessClient;
  readonly #parts: WitnessParts;
  readonly #scope: Scope;
  readonly #arming = new Arming();
  readonly #commits: CommitCheck;
  /** By cluster ID: when the last heartbeat that it answered was sent. */
  readonly #answers = new Map<string, Moment>();
  /** The commands that keep the pair disarmed. */
  readonly #holds = new Set<{ readonly reason: string }>();
  #backlog: { readonly of: string; readonly entries: Backlog } | undefined;
  #proposed: FailoverSettings | undefined;
  #isRunning = false;
  #isPolling = false;
  #wasArmed = false;
  /** A request has waited at the loss gate for this WAL index. */
  #awaited = -1;
  /** Both are monotonic. */
  #pollAt = 0;
  #lapsedSince: number | undefined;

  constructor(parts: WitnessParts, client: WitnessClient, scope: Scope, fence: RenewerDeps['fence']) {
    this.#parts = parts;
    this.client = client;
    this.#scope = scope;
    this.#commits = new CommitCheck(parts);
    const mayRenew = () => this.#mayAsk();
    this.renewer = new Renewer({
      ...parts,
      client,
      arming: this.#arming,
      signal: scope.signal,
      mayRenew,
      fence,
    });
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  start(): void {
    const { deps, store, settings } = this.#parts;
    if (deps.witness !== undefined && settings().mode !== 'on')
      this.#scope.run((signal) => orAborted(this.#recoverSettings(), signal), this.#failed);
    if (failoverIn(store.row()) !== undefined) this.run();
  }

  /** Idempotent. */
  run(): void {
    if (this.#isRunning || this.signal.aborted) return;
    this.#isRunning = true;
    const { deps, settings, store } = this.#parts;
    const unwatch = deps.barrier.ledger.onChange((_, { index }) => {
      this.#commits.committed();
      this.#backlog?.entries.written(index);
    });
    this.signal.addEventListener('abort', unwatch, { once: true });
    const everyTick = (run: (signal: Signal) => Promise<void>) =>
      repeat(this.#scope, deps.env.timers, TICK_MS, { run, failed: this.#failed });
    everyTick(async () => this.#tick());
    everyTick(async (signal) => {
      if (settings().mode === 'off' || store.role() !== 'primary') return;
      await this.#commits.runIfDue(signal);
      await orAborted(this.#dropRivals(), signal);
      await orAborted(this.#updateSecondaryId(), signal);
    });
    this.#tick();
  }

  /** For each pong. */
  ask({ clusterId, durable = -1 }: SessionView): Asked {
    const { deps, guard } = this.#parts;
    const configuredMs = guard.settings.writeLease?.ttlMs;
    if (!this.#isRunning) return { leaseMs: configuredMs };
    const settings = this.#parts.settings();
    const isOn = settings.mode === 'on';
    const reason = this.#review() ?? REASON.unconfirmed;
    const terms = {
      settings: { ...(this.#proposed ?? settings), rivals: this.grantors() },
      isAsking: false,
      permit: '',
      reason,
      recordId: this.renewer.record?.id ?? '',
    };
    if (!this.#mayAsk()) return { leaseMs: isOn ? undefined : configuredMs, failover: terms };
    const beat = clusterId === settings.secondaryClusterId ? this.#arming.heartbeat(durable) : {};
    const sent = momentOf(deps.env.clock);
    return {
      leaseMs: isOn ? settings.ttlMs : configuredMs,
      failover: { ...terms, isAsking: true, ...(beat.permit && { permit: beat.permit, reason: '' }) },
      answered: () => {
        this.#answers.set(clusterId, sent);
        beat.answered?.();
      },
    };
  }

  renewalMs(): number {
    return this.renewer.remainingMs();
  }

  /** Rule 4. */
  isWithinLoss(index: number, lossMsMax: number): boolean {
    if (this.#isFree()) return true;
    const backlog = this.#currentBacklog();
    return backlog.confirmed >= index || backlog.oldestMs() < lossMsMax;
  }

  noteAwaited(index: number): void {
    this.#awaited = Math.max(this.#awaited, index);
  }

  isWorthWaiting(): boolean {
    return this.#lapsedSince === undefined || this.#now() - this.#lapsedSince < REGAIN_MS_MAX;
  }

  /** The clusters that could be promoted. Without any it is the designated one, so that the lease depends on the witness. */
  grantors(): readonly string[] {
    const { guard, settings, clusterId } = this.#parts;
    const { rivals, secondaryClusterId } = settings();
    const enrolled = guard.promotable().length > 0 ? guard.promotable() : [secondaryClusterId];
    const claimants = this.renewer.record?.claims.map((claim) => claim.clusterId) ?? [];
    return [...new Set([...enrolled, ...[...rivals, ...claimants].filter((id) => id !== clusterId())])];
  }

  /**
   * Before the lease is given up, and only while disarmed. That it is held proves nothing, since a promotion may be waiting for
   * its end. So this waits, bounded, for a new renewal or new grants.
   */
  async confirmLease(): Promise<boolean> {
    const { guard, settings } = this.#parts;
    if (settings().mode !== 'on' || guard.suspension()?.reason === 'operator') return true;
    const since = this.#now();
    const isConfirmed = () =>
      this.renewer.hasRenewed(since) || this.grantors().every((id) => this.hasAnswered(id, since));
    this.#pollAt = 0;
    await guard.until(isConfirmed, ANSWER_MS_MAX);
    return isConfirmed() && guard.mayWrite();
  }

  /** Whether that cluster has answered a heartbeat which was sent after the monotonic time `since`. */
  hasAnswered(clusterId: string, since: number): boolean {
    return (this.#answers.get(clusterId)?.monotonic ?? since) > since;
  }

  sessionOf(clusterId: string): SessionView | undefined {
    const sessions = this.#parts.sessions().filter((session) => session.clusterId === clusterId);
    return sessions.sort((a, b) => b.lastHeardMonotonic - a.lastHeardMonotonic)[0];
  }

  /** Disarms, waits a bounded time to be free, and stays disarmed during `work`. */
  async whileDisarmed<T>(reason: string, work: (isFree: boolean) => Promise<T>): Promise<T> {
    const hold = { reason };
    const isFree = () => this.#isFree() || this.#parts.settings().mode === 'off';
    this.#holds.add(hold);
    try {
      this.#tick();
      const waitMs = this.#parts.settings().mode === 'on' ? ANSWER_MS_MAX : BRIEF_MS_MAX;
      await this.#parts.guard.until(() => isFree() || this.signal.aborted, waitMs);
      return await work(isFree());
    } finally {
      this.#holds.delete(hold);
    }
  }

  /** Returns whether it is free already. */
  disarmForSeal(): boolean {
    this.renewer.noteSeal();
    this.#tick();
    return this.#isFree();
  }

  /** During `work` the heartbeats carry `settings` that are not yet stored. Only while disarmed. */
  proposing(settings: FailoverSettings, work: () => Promise<void>): Promise<void> {
    assert(this.#holds.size > 0, 'no permit is given under proposed settings');
    this.#proposed = settings;
    return work().finally(() => {
      this.#proposed = undefined;
    });
  }

  /** Undefined when the designated secondary has found its permit in the witness. */
  whyNotArmed(): string | undefined {
    const report = this.sessionOf(this.#parts.settings().secondaryClusterId)?.failover;
    const isArmed = this.#arming.kind === 'armed' && report?.stamp === this.renewer.stamp;
    return this.#obstacle() ?? (isArmed ? undefined : REASON.unconfirmed);
  }

  #tick(): void {
    const { guard, report } = this.#parts;
    this.#review();
    this.#lapsedSince = guard.mayWrite() ? undefined : (this.#lapsedSince ?? this.#now());
    guard.wake();
    if (this.#isPollDue()) this.#scope.run(() => this.#poll(), this.#failed);
    const reason = this.whyNotArmed();
    if (this.#wasArmed === (reason === undefined)) return;
    this.#wasArmed = reason === undefined;
    const state = this.#parts.settings().mode === 'on' ? 'armed' : 'only observing';
    if (this.#wasArmed) report('auto-failover-armed', 'info', `Automatic failover is ${state}.`);
    else report('auto-failover-disarmed', 'warn', `Automatic failover is not armed: ${reason}.`);
  }

  /** Arms or disarms, and returns the obstacle. */
  #review(): string | undefined {
    const obstacle = this.#obstacle();
    const { stamp } = this.renewer;
    if (obstacle === undefined) {
      if (stamp !== undefined) this.#arming.arm(stamp, this.#parts.deps.barrier.ledger.head().index);
    } else if (this.#arming.isEngaged) {
      this.#arming.disarm();
      this.#pollAt = 0;
    }
    return obstacle;
  }

  #obstacle(): string | undefined {
    const { deps, store, guard } = this.#parts;
    const { clock } = deps.env;
    if (store.role() !== 'primary') return REASON.notPrimary;
    if (this.#commits.isStalled()) return REASON.cannotCommit;
    const [hold] = this.#holds;
    if (hold !== undefined) return hold.reason;
    if (this.renewer.isNodeSealing) return REASON.nodeSealing;
    const settings = this.#parts.settings();
    const backlog = this.#currentBacklog();
    const silentMs = (clusterId: string) => ageMs(clock, this.#answers.get(clusterId));
    return obstacleOf({
      settings,
      now: clock.now(),
      electionMs: deps.leadership?.electionMs() ?? 0,
      isSuspended: guard.suspension()?.reason === 'operator',
      isEngaged: this.#arming.isEngaged,
      witness: this.renewer,
      isEnrolled: this.#isEnrolled(),
      session: this.sessionOf(settings.secondaryClusterId),
      silentMs: silentMs(settings.secondaryClusterId),
      anySilentMs: Math.max(...this.grantors().map(silentMs)),
      confirmed: backlog.confirmed,
      lagMs: backlog.oldestMs(),
      isAwaited: this.#awaited > backlog.confirmed,
    });
  }

  /** A primary that cannot commit lets its lease lapse. If nobody may take over, it keeps the lease for its reads. */
  #mayAsk(): boolean {
    const { deps, store } = this.#parts;
    if (store.role() !== 'primary' || deps.leadership?.isCertain() === false) return false;
    return !this.#commits.isStalled() || this.#arming.isFree || this.#holds.size > 0;
  }

  /** A cluster that may have a permit is always a grantor. */
  #isFree(): boolean {
    return this.#arming.isFree || !this.grantors().includes(this.#parts.settings().secondaryClusterId);
  }

  #isEnrolled(): boolean {
    return this.#parts.guard.promotable().includes(this.#parts.settings().secondaryClusterId);
  }

  /** Once the record has this epoch and these secondaries, any other cluster is promoted only by force. It must have no permit. */
  async #dropRivals(): Promise<void> {
    const isDue = () =>
      this.renewer.stamp !== undefined &&
      this.#holds.size === 0 &&
      (this.#arming.isFree || this.#isEnrolled());
    if (this.#parts.settings().rivals.length === 0 || !isDue() || this.#commits.isStalled()) return;
    await this.#parts.store.amend('primary', ({ autoFailover, ...row }) =>
      autoFailover && isDue() ? { ...row, autoFailover: { ...autoFailover, rivals: [] } } : undefined,
    );
  }

  #currentBacklog(): Backlog {
    const { deps, settings } = this.#parts;
    const of = settings().secondaryClusterId;
    const { index } = deps.barrier.ledger.head();
    if (this.#backlog?.of !== of) this.#backlog = { of, entries: new Backlog(deps.env.clock, index) };
    const { entries } = this.#backlog;
    entries.written(index);
    entries.confirm(this.sessionOf(of)?.durable ?? -1);
    return entries;
  }

  /** Once it is off, the record only has to say so. */
  #isPollDue(): boolean {
    const { store, settings } = this.#parts;
    if (this.#isPolling || this.#now() < this.#pollAt || store.role() !== 'primary') return false;
    return settings().mode !== 'off' || (this.renewer.record?.settings.mode ?? 'off') !== 'off';
  }

  async #poll(): Promise<void> {
    const { guard, settings } = this.#parts;
    this.#pollAt = this.#now() + pollMs(settings());
    this.#isPolling = true;
    await this.renewer.poll().finally(() => {
      this.#isPolling = false;
    });
    this.client.checkWritesIfDue(this.#scope);
    if (this.renewer.error === REASON.conflict) this.#pollAt = 0;
    this.#review();
    guard.wake();
  }

  /** After a promotion or a rejoin the designated secondary has a new ID. */
  async #updateSecondaryId(): Promise<void> {
    const { store, settings } = this.#parts;
    const session = this.sessionOf(settings().secondaryClusterId);
    if (!session?.connected || session.id === settings().secondary || this.#commits.isStalled()) return;
    await store.amend('primary', ({ autoFailover, ...row }) =>
      autoFailover?.secondaryClusterId === session.clusterId
        ? { ...row, autoFailover: { ...autoFailover, secondary: session.id } }
        : undefined,
    );
  }

  /** An old disk, or a copy from a snapshot, may not know that automatic failover is on. */
  async #recoverSettings(): Promise<void> {
    const { deps, store } = this.#parts;
    const found = await this.client.read(this.signal);
    if (found.kind !== 'ok' || found.record.settings.mode !== 'on') return;
    const { settings, epoch } = found.record;
    const isCurrent = epoch.counter >= deps.barrier.ledger.head().epoch.counter;
    await store.amend('primary', (row) =>
      row.autoFailover === undefined || (isCurrent && row.autoFailover.revision < settings.revision)
        ? { ...row, autoFailover: settings }
        : undefined,
    );
    this.run();
    await this.#poll();
  }

  #now(): number {
    return this.#parts.deps.env.clock.monotonic();
  }

  readonly #failed = (error: unknown): void =>
    this.#parts.log.write('warn', 'could not renew the lease at the witness; retrying', {
      error: String(error),
    });
}
