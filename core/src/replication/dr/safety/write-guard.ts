/**
 * Enforces durability and the write lease: what a primary needs from its secondaries before it accepts a write, and before
 * it acknowledges one. Semi-synchronous replication only delays a write, whereas synchronous mode may refuse it.
 * Secondaries renew the lease with grants. With automatic failover there is also the loss gate, which delays
 * a response while a failover could lose more than `max_loss` of writes. A suspension lets the primary write without its
 * secondaries until they have caught up.
 *
 * Invariants
 *   R15  `confirm` reports `remote:k` only when k secondaries have the head on disk. It reports less only during a
 *        suspension, and then says so.
 *   R33  `confirm` checks the write lease after the commit, so an acknowledged WAL entry is older than the end of the lease.
 *   -    With automatic failover the lease is always required, and `confirm` also waits at the loss gate.
 */

import type { Env } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import { Wakeup } from '../../../base/wakeup.ts';
import { durabilityText, synchronousMounts } from '../../../model/mounts/durability.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import { isExported } from '../../../storage/ledger/features.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { listSecondaries } from '../known-secondaries.ts';
import type { SessionView } from '../primary/session-view.ts';
import type { RoleStore } from '../role-store.ts';
import { fenceIn, type Suspension } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { type FailoverSettings, promisesRenewals } from '../witness/settings.ts';
import type { LeaseWitness } from './lease-witness.ts';
import { activeGrants, followingSessions, type LeaseGrant, sessionsHolding } from './quorum.ts';
import { SemiSync } from './semi-sync.ts';
import {
  DURABILITY_TIMEOUT_MS_MAX,
  type DurabilityMode,
  type SafetySettings,
  type WriteLeaseSettings,
} from './settings.ts';
import { SAFETY_TEXT } from './texts.ts';

/**
 * How long writes wait when secondaries first go missing or the write lease lapses. A secondary that is only reconnecting returns
 * within this time.
 */
export const RECONNECT_GRACE_MS = 2000;

/**
 * Refuses a write for lack of secondaries or of the write lease, or during an export: 503 if nothing was written, 504 if it is
 * stored locally.
 */
export class UnconfirmedWrite extends Refusal {}

/** A mount that a write changes, and its durability; undefined leaves that to the server. */
export type DurabilityDemand = {
  readonly path: string;
  readonly secondaries: number | undefined;
  /** Set for the renewal of a token or lease. With `lossless_renewals`, only the request's other writes count against `max_loss`. */
  readonly renewal?: 'alone' | 'among-writes';
};

export type WriteLease = WriteLeaseSettings & {
  readonly state: 'held' | 'lapsed' | 'unneeded' | 'suspended';
  /** At most the number of secondaries that could be promoted. */
  readonly required: number;
  /** The lease needs a grant from every such secondary, so promoting any of them ends it. */
  readonly exclusive: boolean;
  readonly grants: readonly LeaseGrant[];
  /** The time left under the grants, or under a renewal at the witness. */
  readonly remainingMs: number;
};

export type WriteGuardDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly settings: SafetySettings;
  readonly store: RoleStore;
  /** Reports a change in the log and in the history. */
  readonly report: (kind: string, level: 'info' | 'warn' | 'error', text: string) => void;
  readonly sessions: () => readonly SessionView[];
  /** This node has a `witness` block. */
  readonly hasWitness?: boolean;
  /** Undefined unless the role of a primary is running. */
  readonly witness?: () => LeaseWitness | undefined;
};

export class WriteGuard {
  readonly settings: SafetySettings;
  /** It runs under every setting, because key material always waits. */
  readonly semiSync: SemiSync;
  /** How many secondaries the server's own setting requires. */
  readonly #secondaries: number;
  readonly #deps: WriteGuardDeps;
  readonly #waiters: Wakeup;
  /**
   * By required durability: the monotonic time at which a write first met the current shortage of secondaries or lapse of the
   * lease.
   */
  readonly #shortSince = new Map<number, number>();
  /** Cluster IDs; undefined before the first count. */
  #promotable: readonly string[] | undefined;
  /** A suspension ahead of maintenance lasts until the secondaries have disconnected and returned. */
  #awaitsOutage = false;
  /** During such maintenance the witness keeps renewing the lease, so only grants from the secondaries end the suspension. */
  #awaitsGrants = false;
  /** The level at which the present shortage was reported. */
  #reported: 'warn' | 'error' | undefined;
  #ending = false;
  /** When this node began to serve as the primary, or a suspension ended. */
  #since = 0;
  #isHeld = false;
  /** Monotonic. Until then a synchronous write waits for the demoted primary, rather than use the suspension. */
  #expectedUntil = Number.NEGATIVE_INFINITY;

  constructor(deps: WriteGuardDeps) {
    this.#deps = deps;
    this.#waiters = new Wakeup(deps.env.timers);
    this.settings = deps.settings;
    const { durability } = deps.settings;
    this.#secondaries = durability === 'semi-sync' ? 0 : durability;
    this.semiSync = new SemiSync({
      env: deps.env,
      head: () => deps.barrier.ledger.head(),
      sessions: deps.sessions,
      changed: (secondary, change) => {
        if (!this.isSemiSynchronous) return;
        const level = change === 'timeout' ? 'warn' : 'info';
        deps.env.log.named('replication').write(level, SAFETY_TEXT.semiSync[change], { secondary });
      },
    });
  }

  /** Call it at the start of a primary's role. */
  begin(): void {
    this.#since = this.#deps.env.clock.now();
    this.semiSync.begin();
  }

  /** Whether this is a primary that is configured for semi-synchronous replication, whatever its mode is now. */
  get isSemiSynchronous(): boolean {
    return this.settings.durability === 'semi-sync' && this.#isPrimary();
  }

  /** Whether this is a primary that is not fenced. */
  get hasMode(): boolean {
    return this.#deps.store.role() === 'primary';
  }

  /** On a primary: the mode of the mounts that have no durability of their own, for the secondary `id` or for the cluster. */
  mode(id?: string): DurabilityMode {
    // This also lets an idle secondary return, for key material too.
    const semiSync = this.semiSync.mode(id);
    if (this.isSemiSynchronous) return semiSync;
    if (this.#secondaries === 0) return { mode: 'async', since: this.#since };
    const suspension = this.suspension();
    return suspension === undefined || suspension.mounts?.length === 0
      ? { mode: 'sync', since: this.#since }
      : { mode: 'async', since: suspension.time };
  }

  /** Whether the configuration, automatic failover or an export puts a condition on every write. Otherwise only a mount can. */
  get guardsAll(): boolean {
    const { writeLease } = this.settings;
    return (
      this.#secondaries > 0 || writeLease !== undefined || this.#failover() !== undefined || this.#isHeld
    );
  }

  /** `stop_reads`: reads need the write lease too. */
  get guardsReads(): boolean {
    return this.settings.writeLease?.stopsReads === true || this.#failover()?.stopReads === true;
  }

  /** The highest durability that the configuration or any mount requires. */
  async mostWanted(): Promise<number> {
    return this.wanted(await this.strictest());
  }

  /** How many secondaries `demands` require now, after any suspension. */
  async required(demands: readonly DurabilityDemand[]): Promise<number> {
    const wanted = this.wanted(demands);
    const binding = this.#unsuspendedDemand(demands);
    return binding === wanted || (await this.#isSpared(wanted)) ? wanted : binding;
  }

  /** Call it before a commit. Throws UnconfirmedWrite 503 if the write could not be acknowledged. */
  async admit(demands: readonly DurabilityDemand[]): Promise<void> {
    const { clock, metrics } = this.#deps.env;
    if (this.#isHeld) throw new UnconfirmedWrite(503, SAFETY_TEXT.heldForExport);
    const wanted = this.wanted(demands);
    if (wanted > 0 && this.suspension() !== undefined) {
      await this.#waiters.until(
        () => this.suspension() === undefined,
        this.#expectedUntil - clock.monotonic(),
      );
    }
    if (this.shortage(demands) !== undefined) {
      const since = this.#shortSince.getOrInsertComputed(wanted, () => clock.monotonic());
      if (this.isRegaining()) await this.#untilWitnessed(() => this.mayWrite());
      const patienceMs = this.#isPrimary() ? since + RECONNECT_GRACE_MS - clock.monotonic() : 0;
      await this.#waiters.until(() => this.shortage(demands) === undefined, patienceMs);
      const shortage = this.shortage(demands);
      if (shortage !== undefined) {
        metrics.increment('vault.replication.dr.writes_refused');
        throw new UnconfirmedWrite(503, shortage);
      }
    }
    this.#shortSince.delete(wanted);
  }

  /**
   * Call it after a commit. Waits for the secondaries, and returns the durability of the WAL up to the head, for the response
   * header. Throws UnconfirmedWrite 504 if that is not reached. A write that `isRepeatable`, such as a login, is exempt from
   * semi-synchronous replication.
   */
  async confirm(demands: readonly DurabilityDemand[], isRepeatable = false): Promise<string | undefined> {
    const { index } = this.#deps.barrier.ledger.head();
    const semiSync = isRepeatable ? undefined : this.#awaitSemiSync(demands, index);
    if (!this.guardsAll && demands.every(({ secondaries }) => secondaries === undefined)) return semiSync;
    const failover = this.#failover();
    if (failover === undefined && !this.mayWrite()) throw this.#unconfirmed(SAFETY_TEXT.leaseLapsedMeanwhile);
    const wanted = this.wanted(demands);
    const required = await this.required(demands);
    // Waiting at the loss gate disarms the pair, so a write gets there only if nothing else keeps it from being acknowledged.
    const durability = await this.#awaitDurability(required, index);
    if (failover !== undefined) {
      const renewal = promisesRenewals(failover) ? demands[0]?.renewal : undefined;
      // The two waits overlap. The gate may close meanwhile, so it is passed again.
      if (semiSync !== undefined) await Promise.all([semiSync, this.confirmWithinLoss(index)]);
      if (renewal !== 'alone') await this.confirmWithinLoss(index);
      if (renewal && !(await this.awaitLossGate(this.#deps.witness?.()?.requiredForRenewal(index) ?? index)))
        throw this.#unconfirmed(SAFETY_TEXT.beyondLoss);
      if (!(await this.#untilWitnessed(() => this.mayWrite())) || !this.mayWrite())
        throw this.#unconfirmed(SAFETY_TEXT.leaseLapsedMeanwhile);
    }
    const reached = await semiSync;
    if (wanted === 0) return reached ?? durability;
    return required === wanted ? durability : `${durability}; wanted=${durabilityText(wanted)}`;
  }

  /** Like `confirm`, for a setting that operators must be able to change while synchronous mode refuses writes. */
  async confirmSetting(): Promise<string | undefined> {
    return this.#awaitSemiSync(
      [{ path: '', secondaries: undefined }],
      this.#deps.barrier.ledger.head().index,
    );
  }

  /** Resolves with the value of the response header. Undefined if semi-synchronous replication does not cover `demands`. */
  #awaitSemiSync(demands: readonly DurabilityDemand[], index: number): Promise<string> | undefined {
    if (!this.isSemiSynchronous || demands.every(({ secondaries }) => secondaries === 0)) return undefined;
    return this.semiSync
      .wait(index)
      .then(
        ({ holders, mode, since }) => `${durabilityText(holders)}; mode=${mode}; since=${rfc3339(since)}`,
      );
  }

  /**
   * Call it after a commit, under automatic failover. Throws UnconfirmedWrite 504 if a failover could lose more than `max_loss`
   * of the WAL up to `index`.
   */
  async confirmWithinLoss(index: number): Promise<void> {
    if (!(await this.awaitLossGate(index, this.#failover()?.maxLossMs)))
      throw this.#unconfirmed(SAFETY_TEXT.beyondLoss);
  }

  /** Whether no automatic failover can lose more than `lossMsMax` of the WAL up to `index`. */
  isWithinLoss(index: number, lossMsMax = 0): boolean {
    if (this.#failover() === undefined || this.suspension()?.reason === 'operator') return true;
    return this.#deps.witness?.()?.isWithinLoss(index, lossMsMax) === true;
  }

  /** Waits until the designated secondary has caught up far enough, or a takeover is ruled out. Returns false if neither happens. */
  async awaitLossGate(index: number, lossMsMax = 0): Promise<boolean> {
    this.#deps.witness?.()?.arrive(index, lossMsMax);
    const isWithin = () => this.isWithinLoss(index, lossMsMax);
    return isWithin() || this.#untilWitnessed(isWithin);
  }

  /** Whether the lease has only just lapsed, so that the witness or the secondaries may still renew it. */
  isRegaining(): boolean {
    return this.#failover() !== undefined && !this.mayWrite() && this.#isWorthWaiting();
  }

  /** Whether the lease has lapsed, as after a restart, and will return without an operator. */
  isOnProbation(): boolean {
    return (
      this.#deps.witness?.()?.isOnProbation() === true && this.#failover() !== undefined && !this.mayWrite()
    );
  }

  async #untilWitnessed(holds: () => boolean): Promise<boolean> {
    // The arming that follows a renewal may close the loss gate again before this continues.
    let hasHeld = false;
    const isOver = () => {
      hasHeld ||= this.#deps.store.role() === 'primary' && holds();
      return hasHeld || !this.#isWorthWaiting();
    };
    await this.#waiters.until(isOver, DURABILITY_TIMEOUT_MS_MAX);
    return hasHeld;
  }

  /** Whether waiting for the lease may still succeed. It may on a primary without a running role, which is restarting that role. */
  #isWorthWaiting(): boolean {
    return this.#deps.store.role() === 'primary' && this.#deps.witness?.()?.isWorthWaiting() !== false;
  }

  /** Defined on a primary whose automatic failover is on. */
  #failover(): FailoverSettings | undefined {
    const row = this.#deps.store.row();
    return row.mode === 'primary' && row.autoFailover?.mode === 'on' ? row.autoFailover : undefined;
  }

  /** Resolves when the secondaries hold a WAL entry as `demands` require, or when its writer has stopped waiting for that. */
  async awaitOutcome(
    demands: readonly DurabilityDemand[],
    { index, time }: Pick<Head, 'index' | 'time'>,
  ): Promise<void> {
    const { env, sessions, settings } = this.#deps;
    const semiSync = this.#awaitSemiSync(demands, index);
    const required = await this.required(demands);
    const leftMs = settings.durabilityTimeoutMs - Math.max(0, env.clock.now() - time);
    await this.#waiters.until(() => sessionsHolding(sessions(), index).length >= required, leftMs);
    await semiSync;
  }

  /** Resolves when `holds` returns true, which is checked at each `wake`, or after `ms`. */
  until(holds: () => boolean, ms: number): Promise<void> {
    return this.#waiters.until(holds, ms);
  }

  async #awaitDurability(wanted: number, index: number): Promise<string> {
    const { env, sessions, settings } = this.#deps;
    if (wanted === 0) return durabilityText(0);
    const begun = env.clock.monotonic();
    const holders = () => sessionsHolding(sessions(), index).length;
    await this.#waiters.until(() => holders() >= wanted, settings.durabilityTimeoutMs);
    env.metrics.sample('vault.replication.dr.durability_wait', env.clock.monotonic() - begun);
    if (holders() >= wanted) return durabilityText(wanted);
    throw this.#unconfirmed(SAFETY_TEXT.unconfirmed(holders(), wanted, settings.durabilityTimeoutMs));
  }

  /** False while the write lease has lapsed: another cluster may serve by now. */
  mayWrite(): boolean {
    return this.lease()?.state !== 'lapsed';
  }

  /** Whether jobs may run, and external systems may be called. */
  mayAct(): boolean {
    return !this.#isHeld && !isExported(this.#deps.barrier.ledger) && this.mayWrite();
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /**
   * For an export: refuses writes and pauses jobs until the returned function is called. Call it during a role change, so that no
   * write is under way.
   */
  hold(): () => void {
    this.#isHeld = true;
    return () => {
      this.#isHeld = false;
    };
  }

  /** Whether every DR secondary that could be promoted is following now. */
  async areAllSecondariesFollowing(): Promise<boolean> {
    const wanted = this.#isPrimary() ? await this.#listPromotable() : [];
    return wanted.every((id) => this.following().some(({ clusterId }) => clusterId === id));
  }

  /** Whether every DR secondary that could be promoted has the head on its disk, in the time that a synchronous write waits. */
  async awaitAllSecondaries(): Promise<boolean> {
    const { barrier, sessions, settings } = this.#deps;
    if (!this.#isPrimary()) return true;
    const { index } = barrier.ledger.head();
    const wanted = await this.#listPromotable();
    const allHaveHead = () =>
      wanted.every((id) => sessionsHolding(sessions(), index).some(({ clusterId }) => clusterId === id));
    await this.#waiters.until(allHaveHead, settings.durabilityTimeoutMs);
    return allHaveHead();
  }

  async #listPromotable(): Promise<readonly string[]> {
    const known = await this.#deps.barrier.read(listSecondaries);
    return [...new Set(known.filter(({ proves }) => proves).map(({ usedBy = '' }) => usedBy))];
  }

  /** Returns the current state of the write lease. Undefined unless this is a primary that uses one. */
  lease(): WriteLease | undefined {
    const [failover, { writeLease }] = [this.#failover(), this.settings];
    const ttlMs = (failover ?? writeLease)?.ttlMs;
    if (ttlMs === undefined || !this.#isPrimary()) return undefined;
    const running = activeGrants(this.#deps.sessions(), this.#deps.env.clock, ttlMs);
    const witness = failover && this.#deps.witness?.();
    // With a witness it is held by the grants of every cluster that could be promoted, or by a renewal.
    const grantors = failover && (witness?.grantors() ?? [failover.secondaryClusterId]);
    const promotable = (grantors ?? this.#promotable)?.length ?? Number.POSITIVE_INFINITY;
    const secondaries = grantors?.length ?? writeLease?.secondaries ?? 0;
    const required = Math.min(secondaries, promotable);
    const counted = failover
      ? running.filter(({ clusterId }) => witness && grantors?.includes(clusterId))
      : running;
    const remainingMs = Math.max(counted[required - 1]?.remainingMs ?? 0, witness?.renewalMs() ?? 0);
    const unsuspended = required === 0 ? 'unneeded' : remainingMs > 0 ? 'held' : 'lapsed';
    const state = this.suspension()?.reason === 'operator' ? 'suspended' : unsuspended;
    const terms = { secondaries, required, exclusive: required === promotable, ttlMs };
    return { ...terms, stopsReads: this.guardsReads, state, grants: running, remainingMs };
  }

  /** Cluster IDs of the secondaries that have finished their first copy. */
  promotable(): readonly string[] {
    return this.#promotable ?? [];
  }

  /** Returns the secondaries that are receiving WAL entries now. */
  following(): readonly SessionView[] {
    return followingSessions(this.#deps.sessions());
  }

  suspension(): Suspension | undefined {
    const row = this.#deps.store.row();
    return row.mode === 'primary' ? row.suspension : undefined;
  }

  /** The suspension with which a promotion begins; undefined when it needs none. */
  async suspensionAtPromotion(planned: boolean): Promise<Suspension | undefined> {
    this.#awaitsOutage = false;
    this.#awaitsGrants = false;
    if (!this.settings.suspendOnPromotion || (this.#secondaries === 0 && (await this.mostWanted()) === 0))
      return undefined;
    if (planned) this.#expectedUntil = this.#deps.env.clock.monotonic() + RECONNECT_GRACE_MS;
    return { reason: 'promotion', time: this.#deps.env.clock.now() };
  }

  /** Suspends synchronous mode for `mounts`, or for all if there are none. It always suspends the write lease. */
  async suspend(mounts: readonly string[] = []): Promise<void> {
    if (!this.#isPrimary()) throw badRequest(TEXT.notPrimary);
    if (!this.guardsAll && (await this.mostWanted()) === 0) throw badRequest(SAFETY_TEXT.nothingToSuspend);
    this.#awaitsGrants = await this.#isCovered(false);
    this.#awaitsOutage = await this.#isCovered(true);
    await this.#store({
      reason: 'operator',
      time: this.#deps.env.clock.now(),
      ...(mounts.length > 0 && { mounts }),
    });
    this.#deps.report(
      'safety-suspended',
      'warn',
      `An operator suspended the write lease and synchronous mode${mounts.length > 0 ? ' for chosen mounts' : ''}.`,
    );
    this.wake();
  }

  /** Ends the suspension, if there is one. */
  async resume(): Promise<void> {
    if (this.suspension() === undefined) return;
    await this.#store(undefined);
    if (this.#secondaries > 0) this.#since = this.#deps.env.clock.now();
    this.wake();
    this.#deps.report(
      'safety-resumed',
      'info',
      'The suspension has ended: writes depend on the secondaries again.',
    );
  }

  /**
   * Reports when writes become blocked (too few secondaries, or a lapsed lease) and unblocked. Ends a suspension whose
   * secondaries have caught up.
   */
  async review(): Promise<void> {
    // A fenced primary has reported the cause already.
    if (this.#isPrimary() && fenceIn(this.#deps.store.row()) === undefined) await this.#reportShortage();
    await this.#endSuspension();
  }

  /** Why this primary refuses writes now; undefined while it accepts all. */
  async blockage(): Promise<string | undefined> {
    if (this.shortage(await this.strictest()) === undefined) return undefined;
    if (this.isOnProbation())
      return 'The witness is renewing the write lease: this primary serves after one "ttl".';
    return this.mayWrite()
      ? 'Too few secondaries follow: this cluster refuses synchronous writes.'
      : `The write lease has lapsed: this primary refuses ${this.guardsReads ? 'reads and writes' : 'writes'}.`;
  }

  /** Recounts the secondaries that have finished their initial sync, after one has joined or left. */
  async recount(): Promise<void> {
    if (this.settings.writeLease === undefined && !this.#deps.hasWitness && !this.#failover()) return;
    this.#promotable = await this.#listPromotable();
    this.wake();
  }

  /** Call it when a secondary has confirmed WAL entries, granted the lease or disconnected. */
  wake(): void {
    this.semiSync.review();
    this.#waiters.wake();
    // After a failure the next review tries again, and reports it.
    if (this.suspension() !== undefined && !this.#awaitsOutage) this.#endSuspension().catch(() => undefined);
  }

  async #endSuspension(): Promise<void> {
    if (this.suspension() === undefined || this.#ending) return;
    this.#ending = true;
    try {
      if (!(await this.#isCovered(this.#awaitsGrants))) this.#awaitsOutage = false;
      else if (!this.#awaitsOutage) await this.resume();
    } finally {
      this.#ending = false;
    }
  }

  /** Returns the server's own requirement, and those of the strictest mounts down to the first that is not suspended. */
  async strictest(): Promise<readonly DurabilityDemand[]> {
    const count = 1 + (this.suspension()?.mounts?.length ?? 0);
    return [
      { path: '', secondaries: undefined },
      ...(await this.#deps.barrier.read((tx) => synchronousMounts(tx, count))),
    ];
  }

  /** How many secondaries `demands` require, ignoring any suspension. */
  wanted(demands: readonly DurabilityDemand[], isPrimary = this.#isPrimary()): number {
    const ofServer = isPrimary ? this.#secondaries : 0;
    return demands.reduce((most, { secondaries = ofServer }) => Math.max(most, secondaries), 0);
  }

  /** How many secondaries `demands` require, leaving out suspended mounts. */
  #unsuspendedDemand(demands: readonly DurabilityDemand[]): number {
    const suspension = this.suspension();
    return this.wanted(
      suspension === undefined
        ? demands
        : demands.filter(({ path }) => suspension.mounts?.includes(path) === false),
    );
  }

  /** Whether only stricter mounts lack secondaries, so that their suspension does not weaken this write. */
  async #isSpared(wanted: number): Promise<boolean> {
    const caughtUp = this.#caughtUp();
    return wanted <= caughtUp && caughtUp < (await this.mostWanted());
  }

  #caughtUp(): number {
    return this.following().filter(({ phase }) => phase === 'stream').length;
  }

  /** Why a write with these demands cannot be accepted now: too few secondaries, or a lapsed lease. Undefined if it can. */
  shortage(demands: readonly DurabilityDemand[]): string | undefined {
    const wanted = this.#unsuspendedDemand(demands);
    const lease = this.lease();
    if (lease?.state === 'lapsed' && this.#failover())
      return this.isOnProbation() ? SAFETY_TEXT.probation : SAFETY_TEXT.witnessedLeaseLapsed;
    if (lease?.state === 'lapsed') return SAFETY_TEXT.leaseLapsed(lease.grants.length, lease.required);
    if (wanted === 0) return undefined;
    if (!this.#isPrimary()) return SAFETY_TEXT.notReplicated(wanted);
    const { length } = this.following();
    return length < wanted ? SAFETY_TEXT.tooFew(length, wanted) : undefined;
  }

  async #isCovered(byGrants: boolean): Promise<boolean> {
    const wanted = await this.mostWanted();
    const { required = 0, grants: running = [], remainingMs = 0 } = this.lease() ?? {};
    if (this.#failover() && !byGrants) return this.#caughtUp() >= wanted && remainingMs > 0;
    return this.#caughtUp() >= Math.max(wanted, required) && running.length >= required;
  }

  #unconfirmed(text: string): UnconfirmedWrite {
    this.#deps.env.metrics.increment('vault.replication.dr.writes_unconfirmed');
    return new UnconfirmedWrite(504, text);
  }

  #isPrimary(): boolean {
    return this.#deps.store.row().mode === 'primary';
  }

  #store(suspension: Suspension | undefined): Promise<void> {
    return this.#deps.store.amend('primary', (row) => ({ ...row, suspension }));
  }

  async #reportShortage(): Promise<void> {
    const why = await this.blockage();
    // Requests still wait, as for the first renewal after a promotion.
    if (this.isRegaining()) return;
    const [before, level] = [this.#reported, this.isOnProbation() ? 'warn' : 'error'] as const;
    if (why === undefined) {
      this.#reported = undefined;
      if (before) this.#deps.report('writes-unblocked', 'info', 'This primary takes all writes again.');
    } else if (before !== level && before !== 'error') {
      this.#reported = level;
      this.#deps.report('writes-blocked', level, why);
    }
  }
}
