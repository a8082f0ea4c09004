/**
 * Automatic failover on a primary, from the start of its role to its stop (see ../DESIGN.md for the numbered rules). It decides
 * when to arm the designated secondary (`Arming`), and renews the write lease in the record at the witness (`Renewer`). No
 * heartbeat waits for the witness. On a cluster without settings it runs no task.
 *
 * Grantors are the secondaries whose grants hold the lease without the witness. The primary is "free" while no takeover is
 * possible. Otherwise the loss gate delays responses while a takeover could lose more than `max_loss`. A grant is a secondary's
 * promise, in response to a heartbeat, not to take over before the lease ends. The position is the WAL index that the record
 * requires for a takeover, and a stamp identifies one write to the record. A primary is unfit while it cannot serve clients.
 */

import { assert } from '../../../base/assert.ts';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { orAborted, type Scope } from '../../../base/scope.ts';
import { LOCAL_CAUSES } from '../../../model/ha/fitness.ts';
import type { Moment, SessionView } from '../primary/session-view.ts';
import { failoverIn } from '../rows.ts';
import type { LeaseWitness } from '../safety/lease-witness.ts';
import { ageMs, momentOf } from '../safety/quorum.ts';
import { Arming } from './arming.ts';
import { Backlog } from './backlog.ts';
import type { WitnessClient } from './client.ts';
import { CommitCheck } from './commit-check.ts';
import { type FailoverTerms, PERMITS } from './messages.ts';
import { type ArmingFacts, whyForbidden, whyNotArm, whySecondaryBehind } from './obstacle.ts';
import { mayBeArmed, type WitnessParts } from './parts.ts';
import { Renewer, type RenewerDeps } from './renewer.ts';
import type { FailoverSettings } from './settings.ts';
import { REASON } from './texts.ts';
import { BRIEF_MS_MAX, pollMs, REGAIN_MS_MAX, RESPONSE_MS_MAX, silenceMsMax, TICK_MS } from './timing.ts';
import { recoverSettings, refreshSettings } from './upkeep.ts';

/** What a pong (the reply to a secondary's heartbeat) requests of that secondary. */
export type PongRequest = {
  readonly leaseMs: number | undefined;
  readonly failover?: FailoverTerms;
  /** Called when the secondary's grant arrives, with whether it has stored what `permit` says. */
  readonly answered?: (isStored: boolean) => void;
};

const RENEWAL_FAILED = 'could not renew the lease at the witness; retrying';

export class PrimarySide implements LeaseWitness {
  readonly renewer: Renewer;
  readonly client: WitnessClient;
  readonly signal: Signal;
  readonly #parts: WitnessParts;
  readonly #scope: Scope;
  readonly #arming = new Arming();
  readonly #commits: CommitCheck;
  /** By cluster ID: the send time of the last heartbeat to which it responded. */
  readonly #acknowledgedHeartbeats = new Map<string, Moment>();
  /** The commands that keep the pair disarmed. */
  readonly #holds = new Set<{ readonly reason: string }>();
  #backlog: Backlog | undefined;
  #proposed: FailoverSettings | undefined;
  #isRunning = false;
  #isPolling = false;
  #hasPolled = false;
  #wasArmed = false;
  /** The designated secondary has found the position in the witness. */
  #isConfirmed = false;
  /** The content that the record needed at the last review. */
  #desiredContent = '';
  /** A request has waited at the loss gate for this WAL index. */
  #awaited = -1;
  /** All are monotonic. */
  readonly #startedAt: number;
  #pollAt = 0;
  #lapsedSince: number | undefined;
  #unfitSince: number | undefined;

  constructor(parts: WitnessParts, client: WitnessClient, scope: Scope, fence: RenewerDeps['fence']) {
    this.#parts = parts;
    this.client = client;
    this.#scope = scope;
    this.signal = scope.signal;
    this.#commits = new CommitCheck(parts);
    this.#startedAt = this.#now();
    this.renewer = new Renewer({
      ...parts,
      client,
      arming: this.#arming,
      signal: scope.signal,
      mayRenew: () => this.#isActive(),
      mustRenew: () =>
        this.#silentGrantors().length > 0 || Boolean(this.#designated()?.failover?.witnessError),
      isUnfit: () =>
        this.#arming.intent === 'open' ? this.#whyUnfit() !== undefined : this.#allowsTakeover(),
      confirmed: () => this.#currentBacklog().confirmed,
      fence,
    });
    const unwatch = parts.deps.barrier.ledger.onChange((keys, { index }) => {
      this.#backlog?.written(keys, index);
      this.#commits.committed();
    });
    this.signal.addEventListener('abort', unwatch, { once: true });
  }

  start(): void {
    const { deps, store, settings } = this.#parts;
    if (deps.witness !== undefined && settings().mode !== 'on')
      this.#scope.run((signal) => orAborted(this.#recoverSettings(), signal), this.#failed);
    if (failoverIn(store.row()) !== undefined) this.run();
  }

  /** Starts the periodic tasks. Idempotent. */
  run(): void {
    if (this.#isRunning || this.signal.aborted) return;
    this.#isRunning = true;
    const { deps } = this.#parts;
    this.signal.addEventListener('abort', () => deps.commitChecked?.(false), { once: true });
    this.#scope.run(async (signal) => {
      const stored = await orAborted(this.#commits.storedBacklog(), signal);
      if (stored !== undefined) await orAborted(this.#currentBacklog().inherit(stored), signal);
    }, this.#failed);
    const jobs = new Jobs(deps.env, 'replication', this.#scope);
    const everyTick = (name: string, run: (signal: Signal) => Promise<void>) =>
      jobs.every(TICK_MS, { name, run, failure: ['warn', RENEWAL_FAILED] });
    everyTick('review the witness lease', async () => this.#tick());
    everyTick('check that commits succeed', async (signal) => {
      if (!mayBeArmed(this.#parts)) return;
      await this.#commits.runIfDue(signal, this.#currentBacklog().summary());
      if (this.#commits.isStalled()) return;
      await orAborted(refreshSettings(this.#parts, this.#designated(), this.#mayDropRivals), signal);
    });
    this.#tick();
  }

  /** Returns what a pong requests. Call it for each pong. */
  pongRequest({ clusterId, durable = -1 }: SessionView): PongRequest {
    const { deps, guard } = this.#parts;
    const configuredMs = guard.settings.writeLease?.ttlMs;
    if (!this.#isRunning) return { leaseMs: configuredMs };
    const settings = this.#parts.settings();
    const isOn = settings.mode === 'on';
    const isDesignated = clusterId === settings.secondaryClusterId;
    const reason = this.#review() ?? REASON.unconfirmed;
    const terms = {
      settings: { ...(this.#proposed ?? settings), rivals: this.grantors() },
      isAsking: false,
      permit: PERMITS.open,
      reason,
      recordId: this.renewer.record?.id ?? '',
      takesUnstored: true,
      unfitMs: this.#unfitMs(),
    };
    const unasked = { leaseMs: isOn ? undefined : configuredMs, failover: terms };
    if (!this.#isActive()) return unasked;
    const beat = isDesignated ? this.#arming.heartbeat(durable, this.#currentBacklog().confirmed) : undefined;
    const permit = (beat?.intent === 'armed' && this.renewer.stamp) || PERMITS[beat?.intent ?? 'open'];
    if (isDesignated && this.#allowsTakeover()) return { ...unasked, failover: { ...terms, permit } };
    const sent = momentOf(deps.env.clock);
    return {
      leaseMs: isOn ? settings.ttlMs : configuredMs,
      failover: { ...terms, isAsking: true, permit },
      answered: (isStored) => {
        this.#acknowledgedHeartbeats.set(clusterId, sent);
        if (isStored) beat?.answered?.();
      },
    };
  }

  /** The remaining time of the last lease renewal at the witness. */
  renewalMs(): number {
    return this.renewer.remainingMs();
  }

  /** Whether the write at `index` may pass the loss gate (rule 3). */
  isWithinLoss(index: number, lossMsMax: number): boolean {
    if (this.#isFree()) return true;
    const backlog = this.#currentBacklog();
    return backlog.confirmed >= index || backlog.oldestMs() < lossMsMax;
  }

  /** Records that the write at `index` has reached the loss gate. */
  arrive(index: number, lossMsMax: number): void {
    if (this.#isRunning) this.#currentBacklog().add(index);
    if (!this.isWithinLoss(index, lossMsMax)) this.#awaited = Math.max(this.#awaited, index);
  }

  /** The WAL index that the secondary must have before the token or lease renewal at `index` is acknowledged. */
  requiredForRenewal(index: number): number {
    return this.#currentBacklog().requiredForRenewal(index);
  }

  /** False once the write lease has lapsed for so long that requests should fail rather than wait. */
  isWorthWaiting(): boolean {
    return this.#lapsedSince === undefined || this.#now() - this.#lapsedSince < REGAIN_MS_MAX;
  }

  /**
   * Whether a lapsed lease is about to return: writes to the witness succeed but count only after one `ttl`, or the first poll is
   * still running.
   */
  isOnProbation(): boolean {
    return this.renewer.error === REASON.probation || !this.#hasPolled;
  }

  /**
   * The clusters that could be promoted. If there are none it is the designated one, so that the lease depends on the witness. A
   * designated former primary that has not rejoined counts even when it is revoked: it would serve on a witness that has lost the
   * failover.
   */
  grantors(): readonly string[] {
    const { guard, settings, clusterId } = this.#parts;
    const { rivals, absentPrimary, secondaryClusterId } = settings();
    const promotable = guard.promotable();
    const wasPrimary = absentPrimary === secondaryClusterId;
    const enrolled = wasPrimary || promotable.length === 0 ? [...promotable, secondaryClusterId] : promotable;
    const claimants = this.renewer.record?.claims.map((claim) => claim.clusterId) ?? [];
    return [...new Set([...enrolled, ...[...rivals, ...claimants].filter((id) => id !== clusterId())])];
  }

  /**
   * Waits, bounded, for a new renewal or new grants. Call it before the lease is given up, and only while disarmed. Holding the
   * lease proves nothing, since a promotion may be waiting for it to end.
   */
  async confirmLease(): Promise<boolean> {
    const { guard, settings } = this.#parts;
    if (settings().mode !== 'on' || guard.suspension()?.reason === 'operator') return true;
    const since = this.#now();
    const isConfirmed = () =>
      this.renewer.hasRenewed(since) || this.grantors().every((id) => this.hasAnswered(id, since));
    this.#pollAt = 0;
    await guard.until(isConfirmed, RESPONSE_MS_MAX);
    return isConfirmed() && guard.mayWrite();
  }

  /** Whether that cluster has answered a heartbeat which was sent after the monotonic time `since`. */
  hasAnswered(clusterId: string, since: number): boolean {
    return (this.#acknowledgedHeartbeats.get(clusterId)?.monotonic ?? since) > since;
  }

  sessionOf(clusterId: string): SessionView | undefined {
    const sessions = this.#parts.sessions().filter((session) => session.clusterId === clusterId);
    return sessions.sort((a, b) => b.lastHeardMonotonic - a.lastHeardMonotonic)[0];
  }

  /** Disarms, waits a bounded time until a takeover is ruled out, and stays disarmed during `work`. */
  async whileDisarmed<T>(reason: string, work: (isFree: boolean) => Promise<T>): Promise<T> {
    const hold = { reason };
    const isFree = () => this.#isFree() || this.#parts.settings().mode === 'off';
    this.#holds.add(hold);
    try {
      this.#tick();
      const waitMs = this.#parts.settings().mode === 'on' ? RESPONSE_MS_MAX : BRIEF_MS_MAX;
      await this.#parts.guard.until(() => isFree() || this.signal.aborted, waitMs);
      return await work(isFree());
    } finally {
      this.#holds.delete(hold);
    }
  }

  disarm(): void {
    this.#arming.open();
  }

  /** Disarms for a seal. Returns whether a takeover is already ruled out. */
  disarmForSeal(): boolean {
    this.renewer.noteSeal();
    this.#tick();
    return this.#isFree();
  }

  /** During `work` the heartbeats carry `settings` that are not yet stored. Only while disarmed. */
  proposing(settings: FailoverSettings, work: () => Promise<void>): Promise<void> {
    assert(this.#holds.size > 0, 'the pair does not arm under proposed settings');
    this.#proposed = settings;
    return work().finally(() => {
      this.#proposed = undefined;
    });
  }

  /** Whether it has stopped requesting grants from a connected secondary, so that the secondary takes over. */
  awaitsTakeover(): boolean {
    return this.#designated()?.connected === true && this.#allowsTakeover();
  }

  /** Returns why automatic failover is not armed, or undefined when the designated secondary is known to be eligible. */
  whyNotArmed(): string | undefined {
    const { armedStamps, error } = this.renewer;
    const facts = this.#facts();
    const cause =
      this.#whyHeld() ??
      this.#whyUnfit() ??
      this.#whyLapsed() ??
      this.#whyGated(facts) ??
      whyForbidden(facts);
    if (cause !== undefined) return cause;
    const obstacle = whySecondaryBehind(facts) ?? whyNotArm(facts);
    if (armedStamps.length === 0) return error ?? obstacle ?? REASON.unconfirmed;
    if ((obstacle === REASON.absent || obstacle === REASON.lagging) && !this.#isFree())
      return REASON.undecided(obstacle);
    return (
      obstacle ?? (this.#isConfirmed && this.#arming.isStoredAtSecondary ? undefined : REASON.unconfirmed)
    );
  }

  #tick(): void {
    const { deps, guard, report } = this.#parts;
    if (!this.signal.aborted) deps.commitChecked?.(mayBeArmed(this.#parts) && this.#commits.isStalled());
    this.#review();
    this.renewer.continuity.watchLease();
    this.#lapsedSince = guard.mayWrite() ? undefined : (this.#lapsedSince ?? this.#now());
    this.#unfitSince = this.#whyUnfit() === undefined ? undefined : (this.#unfitSince ?? this.#now());
    guard.wake();
    if (this.#isPollDue()) this.#scope.run(() => this.#poll(), this.#failed);
    const reason = this.whyNotArmed();
    if (this.#wasArmed === (reason === undefined)) return;
    this.#wasArmed = reason === undefined;
    const state = this.#parts.settings().mode === 'on' ? 'armed' : 'only observing';
    if (this.#wasArmed) report('auto-failover-armed', 'info', `Automatic failover is ${state}.`);
    else report('auto-failover-disarmed', 'warn', `Automatic failover is not armed: ${reason}.`);
  }

  /** Arms or disarms as the current facts require, and returns why the pair cannot arm, if so. */
  #review(): string | undefined {
    const { armedStamps, record, error } = this.renewer;
    const facts = this.#facts();
    const cause = this.#whyHeld() ?? whyForbidden(facts) ?? whySecondaryBehind(facts);
    const mayHavePosition = record ? typeof record.required === 'number' : this.#lacksWitness();
    const obstacle = cause ?? (mayHavePosition ? undefined : error) ?? whyNotArm(facts);
    if (cause !== undefined) this.#arming.open();
    else if (obstacle !== undefined) this.#arming.stopArming();
    else this.#arming.arm(this.#parts.deps.barrier.ledger.head().index);
    const reported = facts.session?.failover?.stamp ?? '';
    this.#isConfirmed = armedStamps.includes(reported) || (this.#isConfirmed && armedStamps.length > 0);
    const wanted = `${this.#arming.intent} ${this.#silentGrantors().length > 0}`;
    if (wanted !== this.#desiredContent) this.#pollAt = 0;
    this.#desiredContent = wanted;
    return obstacle;
  }

  #whyHeld(): string | undefined {
    if (this.#parts.store.role() !== 'primary') return REASON.notPrimary;
    const [hold] = this.#holds;
    return hold?.reason ?? (this.renewer.isNodeSealing ? REASON.nodeSealing : undefined);
  }

  #facts(): ArmingFacts {
    const { deps, guard } = this.#parts;
    const settings = this.#parts.settings();
    const backlog = this.#currentBacklog();
    return {
      settings,
      now: deps.env.clock.now(),
      electionMs: deps.leadership?.electionMs() ?? 0,
      isSuspended: guard.suspension()?.reason === 'operator',
      isArmed: this.#arming.intent === 'armed',
      witnessError: this.renewer.error,
      isEnrolled: this.#isEnrolled(),
      session: this.#designated(),
      isSilent: this.#isSilent(settings.secondaryClusterId),
      confirmed: backlog.confirmed,
      lagMs: backlog.oldestMs(),
      isAwaited:
        this.#awaited > backlog.confirmed &&
        // The secondary first has to find a new active node.
        this.#now() - this.#startedAt >= REGAIN_MS_MAX &&
        // Acknowledging one more write is not worth blocking the failover that this node is about to need.
        !deps.commitsFail?.(),
    };
  }

  #isSilent(clusterId: string): boolean {
    const { deps, settings } = this.#parts;
    return ageMs(deps.env.clock, this.#acknowledgedHeartbeats.get(clusterId)) >= silenceMsMax(settings());
  }

  #silentGrantors(): readonly string[] {
    return this.grantors().filter((id) => this.#isSilent(id));
  }

  #isActive(): boolean {
    const { deps, store } = this.#parts;
    return store.role() === 'primary' && deps.leadership?.isCertain() !== false;
  }

  #lacksWitness(): boolean {
    return this.client.view()?.state === 'unreachable';
  }

  #lacksOtherGrant(): boolean {
    return this.#silentGrantors().some((id) => id !== this.#parts.settings().secondaryClusterId);
  }

  #whyLapsed(): string | undefined {
    const { error } = this.renewer;
    if (error === undefined || this.isWorthWaiting()) return undefined;
    return this.client.view()?.state === 'ok' && error !== REASON.claimed ? error : REASON.lapsed(error);
  }

  #whyGated({ settings, isAwaited, lagMs }: ArmingFacts): string | undefined {
    const { error } = this.renewer;
    if (error === undefined || settings.mode !== 'on' || !isAwaited || lagMs < REGAIN_MS_MAX)
      return undefined;
    return this.#parts.guard.isWithinLoss(this.#awaited) ? undefined : REASON.gated(error);
  }

  #whyUnfit(): string | undefined {
    const cause = this.#parts.deps.whySiteUnfit?.();
    if (cause !== undefined) return REASON.unfit(cause);
    const isCutOff = !this.isWorthWaiting() && this.#lacksWitness() && this.#lacksOtherGrant();
    return isCutOff ? REASON.noLease : undefined;
  }

  /**
   * How long this primary has been unfit. It is 1 while a standby node may still take over, so that the secondary tests itself
   * meanwhile.
   */
  #unfitMs(): number {
    if (this.#whyUnfit() === undefined)
      return this.#parts.deps.unfitCauses?.().some((cause) => LOCAL_CAUSES.includes(cause)) ? 1 : 0;
    return Math.max(1, Math.floor(this.#now() - (this.#unfitSince ?? this.#now())));
  }

  /** Whether this unfit primary lets its secondary's delay run, which it does if the secondary can take over (rule 10). */
  #allowsTakeover(): boolean {
    if (this.#arming.intent === 'open' || this.#whyUnfit() === undefined) return false;
    const session = this.#designated();
    if (!session?.connected) return true;
    const { obstacle, witnessError } = session.failover ?? {};
    // A secondary that has not checked its readiness yet counts as ready. Its active node is new, and a grant from it would delay
    // the takeover by a whole lease.
    const isReady = (obstacle === '' || obstacle === REASON.unchecked) && witnessError === '';
    return isReady && (this.#arming.isStoredAtSecondary || this.#commits.isStalled());
  }

  /**
   * Whether no takeover is possible: the pair is disarmed, or the designated secondary is not a grantor. A cluster that may take
   * over always is one.
   */
  #isFree(): boolean {
    return this.#arming.isFree || !this.grantors().includes(this.#parts.settings().secondaryClusterId);
  }

  #isEnrolled(): boolean {
    return this.#parts.guard.promotable().includes(this.#parts.settings().secondaryClusterId);
  }

  /**
   * Whether the lease may stop depending on the rivals: clusters that are not enrolled here but could still be promoted. Once the
   * record has this epoch and these secondaries, any other cluster is promoted only by force. A designated secondary that is not
   * enrolled must be disarmed first.
   */
  readonly #mayDropRivals = (): boolean =>
    this.renewer.stamp !== undefined && this.#holds.size === 0 && (this.#arming.isFree || this.#isEnrolled());

  #designated(): SessionView | undefined {
    return this.sessionOf(this.#parts.settings().secondaryClusterId);
  }

  #currentBacklog(): Backlog {
    const { deps, settings } = this.#parts;
    const clusterId = settings().secondaryClusterId;
    if (this.#backlog?.clusterId !== clusterId) this.#backlog = new Backlog(deps, clusterId);
    this.#backlog.confirm(this.#designated()?.durable ?? -1);
    return this.#backlog;
  }

  /** Once the mode is off, the record only has to be updated to say so. */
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
      this.#hasPolled = true;
    });
    this.client.checkWritesIfDue(this.#scope);
    if (this.renewer.error === REASON.conflict) this.#pollAt = 0;
    this.#review();
    guard.wake();
  }

  async #recoverSettings(): Promise<void> {
    if (!(await recoverSettings(this.#parts, this.client, this.signal))) return;
    this.run();
    await this.#poll();
  }

  #now(): number {
    return this.#parts.deps.env.clock.monotonic();
  }

  readonly #failed = (error: unknown): void =>
    this.#parts.log.write('warn', RENEWAL_FAILED, { error: String(error) });
}
