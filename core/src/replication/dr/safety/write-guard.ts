/**
 * What a primary needs of its secondaries before it takes a write, and before it acknowledges one.
 *
 * Invariants
 *   R15  `confirm` says `remote:k` only when k secondaries have the head on their disks. It says less only during a
 *        suspension, and then says so.
 *   R33  `confirm` looks at the write lease after the commit. So an acknowledged record is older than the end of the lease.
 *   -    With automatic failover the lease is never unneeded, and `confirm` also waits at the loss gate.
 */

import type { Env } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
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
import { following, grants, holding, type LeaseGrant } from './quorum.ts';
import { DURABILITY_TIMEOUT_MS_MAX, type SafetySettings, type WriteLeaseSettings } from './settings.ts';
import { SAFETY_TEXT } from './texts.ts';

/** Writes wait through the beginning of a shortage, which a secondary that only dials again does not outlast. */
export const PATIENCE_MS = 2000;

/** A write that the secondaries did not cover: 503 when nothing was written, 504 when it is stored here. */
export class Uncovered extends Refusal {}

/** A mount that a write changes, and its durability; undefined leaves that to the server. */
export type Demand = {
  readonly path: string;
  readonly secondaries: number | undefined;
  /** Of a token or lease. With `lossless_renewals`, only the request's other writes count against `max_loss`. */
  readonly renewal?: 'alone' | 'among-writes';
};

export type WriteLease = WriteLeaseSettings & {
  readonly state: 'held' | 'lapsed' | 'unneeded' | 'suspended';
  /** No more than there are secondaries that could be promoted. */
  readonly required: number;
  /** It needs every one of those, so the promotion of any of them ends it. */
  readonly exclusive: boolean;
  readonly grants: readonly LeaseGrant[];
  /** By the grants, or by a renewal at the witness. */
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
  readonly #deps: WriteGuardDeps;
  readonly #waiters: Wakeup;
  /** Monotonic time at which a write first met the present shortage, by the durability that it wanted. */
  readonly #shortSince = new Map<number, number>();
  /** Cluster IDs; undefined before the first count. */
  #promotable: readonly string[] | undefined;
  /** A suspension ahead of a maintenance lasts until the secondaries have gone and come back. */
  #awaitsOutage = false;
  /** Renewals at the witness go on during such a maintenance, so they do not end its suspension. */
  #awaitsGrants = false;
  /** The level at which the present shortage was reported. */
  #reported: 'warn' | 'error' | undefined;
  #ending = false;
  #isHeld = false;
  /** Monotonic. Until then a synchronous write waits for the demoted primary, rather than use the suspension. */
  #expectedUntil = Number.NEGATIVE_INFINITY;

  constructor(deps: WriteGuardDeps) {
    this.#deps = deps;
    this.#waiters = new Wakeup(deps.env.timers);
    this.settings = deps.settings;
  }

  /** The configuration, automatic failover or an export asks something of every write. Otherwise only a mount can. */
  get guardsAll(): boolean {
    const { durability, writeLease } = this.settings;
    return durability > 0 || writeLease !== undefined || this.#failover() !== undefined || this.#isHeld;
  }

  /** `stop_reads`: reads need the write lease too. */
  get guardsReads(): boolean {
    return this.settings.writeLease?.stopsReads === true || this.#failover()?.stopReads === true;
  }

  /** The most that the configuration or a mount asks for. */
  async mostWanted(): Promise<number> {
    return this.wanted(await this.strictest());
  }

  /** The secondaries that `demands` need now: a suspension may spare them. */
  async required(demands: readonly Demand[]): Promise<number> {
    const wanted = this.wanted(demands);
    const binding = this.#binding(demands);
    return binding === wanted || (await this.#isSpared(wanted)) ? wanted : binding;
  }

  /** Before a commit. Uncovered 503 when it could not be acknowledged. */
  async admit(demands: readonly Demand[]): Promise<void> {
    const { clock, metrics } = this.#deps.env;
    if (this.#isHeld) throw new Uncovered(503, SAFETY_TEXT.heldForExport);
    const wanted = this.wanted(demands);
    if (wanted > 0 && this.suspension() !== undefined) {
      await this.#waiters.until(
        () => this.suspension() === undefined,
        this.#expectedUntil - clock.monotonic(),
      );
    }
    if (this.shortage(demands) !== undefined) {
      const since = this.#shortSince.get(wanted) ?? clock.monotonic();
      this.#shortSince.set(wanted, since);
      if (this.isRegaining()) await this.#untilWitnessed(() => this.mayWrite());
      const patienceMs = this.#isPrimary() ? since + PATIENCE_MS - clock.monotonic() : 0;
      await this.#waiters.until(() => this.shortage(demands) === undefined, patienceMs);
      const shortage = this.shortage(demands);
      if (shortage !== undefined) {
        metrics.increment('vault.replication.dr.writes_refused');
        throw new Uncovered(503, shortage);
      }
    }
    this.#shortSince.delete(wanted);
  }

  /** After a commit: how durable everything up to the head is, for the response header. Uncovered 504 otherwise. */
  async confirm(demands: readonly Demand[]): Promise<string | undefined> {
    if (!this.guardsAll && demands.every(({ secondaries }) => secondaries === undefined)) return undefined;
    const { index } = this.#deps.barrier.ledger.head();
    const failover = this.#failover();
    if (failover === undefined && !this.mayWrite()) throw this.#unconfirmed(SAFETY_TEXT.leaseLapsedMeanwhile);
    const wanted = this.wanted(demands);
    const required = await this.required(demands);
    // Waiting at the loss gate disarms the pair, so a write gets there only if nothing else keeps it from being acknowledged.
    const durability = await this.#await(required, index);
    if (failover !== undefined) {
      const renewal = promisesRenewals(failover) ? demands[0]?.renewal : undefined;
      if (renewal !== 'alone') await this.confirmWithinLoss(index);
      if (renewal && !(await this.awaitLossGate(this.#deps.witness?.()?.requiredForRenewal(index) ?? index)))
        throw this.#unconfirmed(SAFETY_TEXT.beyondLoss);
      if (!(await this.#untilWitnessed(() => this.mayWrite())) || !this.mayWrite())
        throw this.#unconfirmed(SAFETY_TEXT.leaseLapsedMeanwhile);
    }
    return required === wanted ? durability : `${durability}; wanted=${durabilityText(wanted)}`;
  }

  /** After a commit, under automatic failover. Uncovered 504 if a failover could lose more than `max_loss` of the WAL up to `index`. */
  async confirmWithinLoss(index: number): Promise<void> {
    if (!(await this.awaitLossGate(index, this.#failover()?.maxLossMs)))
      throw this.#unconfirmed(SAFETY_TEXT.beyondLoss);
  }

  /** Whether no automatic failover can lose more than `lossMsMax` of the WAL up to `index`. */
  isWithinLoss(index: number, lossMsMax = 0): boolean {
    if (this.#failover() === undefined || this.suspension()?.reason === 'operator') return true;
    return this.#deps.witness?.()?.isWithinLoss(index, lossMsMax) === true;
  }

  /** Waits until the designated secondary has caught up that far, or this primary is free. False if neither comes about. */
  async awaitLossGate(index: number, lossMsMax = 0): Promise<boolean> {
    this.#deps.witness?.()?.arrive(index, lossMsMax);
    const isWithin = () => this.isWithinLoss(index, lossMsMax);
    return isWithin() || this.#untilWitnessed(isWithin);
  }

  /** The lease has only just lapsed, and the witness or the secondaries may yet renew it. */
  isRegaining(): boolean {
    return this.#failover() !== undefined && !this.mayWrite() && this.#isWorthWaiting();
  }

  /** The lease has lapsed, as after a restart, and returns without an operator. */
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

  /** A primary without a running role is restarting it. */
  #isWorthWaiting(): boolean {
    return this.#deps.store.role() === 'primary' && this.#deps.witness?.()?.isWorthWaiting() !== false;
  }

  /** Defined on a primary whose automatic failover is on. */
  #failover(): FailoverSettings | undefined {
    const row = this.#deps.store.row();
    return row.mode === 'primary' && row.autoFailover?.mode === 'on' ? row.autoFailover : undefined;
  }

  /** Resolves when the secondaries hold a WAL entry as `demands` ask, or when its writer has stopped waiting for that. */
  async awaitOutcome(
    demands: readonly Demand[],
    { index, time }: Pick<Head, 'index' | 'time'>,
  ): Promise<void> {
    const { env, sessions, settings } = this.#deps;
    const required = await this.required(demands);
    const leftMs = settings.durabilityTimeoutMs - Math.max(0, env.clock.now() - time);
    await this.#waiters.until(() => holding(sessions(), index).length >= required, leftMs);
  }

  /** Resolves when `holds` does, which is checked at each `wake`, or after `ms`. */
  until(holds: () => boolean, ms: number): Promise<void> {
    return this.#waiters.until(holds, ms);
  }

  async #await(wanted: number, index: number): Promise<string> {
    const { env, sessions, settings } = this.#deps;
    if (wanted === 0) return durabilityText(0);
    const begun = env.clock.monotonic();
    const holders = () => holding(sessions(), index).length;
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

  /** For an export: refuses writes and pauses jobs until the result is called. Call it in a role change, so that none is under way. */
  hold(): () => void {
    this.#isHeld = true;
    return () => {
      this.#isHeld = false;
    };
  }

  /** Whether every DR secondary that could be promoted follows now. */
  async hearsAllSecondaries(): Promise<boolean> {
    const wanted = this.#isPrimary() ? await this.#listPromotable() : [];
    return wanted.every((id) => this.following().some(({ clusterId }) => clusterId === id));
  }

  /** Whether every DR secondary that could be promoted has the head on its disk, in the time that a synchronous write waits. */
  async awaitAllSecondaries(): Promise<boolean> {
    const { barrier, sessions, settings } = this.#deps;
    if (!this.#isPrimary()) return true;
    const { index } = barrier.ledger.head();
    const wanted = await this.#listPromotable();
    const haveIt = () =>
      wanted.every((id) => holding(sessions(), index).some(({ clusterId }) => clusterId === id));
    await this.#waiters.until(haveIt, settings.durabilityTimeoutMs);
    return haveIt();
  }

  async #listPromotable(): Promise<readonly string[]> {
    const known = await this.#deps.barrier.read(listSecondaries);
    return [...new Set(known.filter(({ proves }) => proves).map(({ usedBy = '' }) => usedBy))];
  }

  lease(): WriteLease | undefined {
    const [failover, { writeLease }] = [this.#failover(), this.settings];
    const ttlMs = (failover ?? writeLease)?.ttlMs;
    if (ttlMs === undefined || !this.#isPrimary()) return undefined;
    const running = grants(this.#deps.sessions(), this.#deps.env.clock, ttlMs);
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

  following(): readonly SessionView[] {
    return following(this.#deps.sessions());
  }

  suspension(): Suspension | undefined {
    const row = this.#deps.store.row();
    return row.mode === 'primary' ? row.suspension : undefined;
  }

  /** The suspension with which a promotion begins; undefined when it needs none. */
  async suspensionAtPromotion(planned: boolean): Promise<Suspension | undefined> {
    this.#awaitsOutage = false;
    this.#awaitsGrants = false;
    const { suspendOnPromotion, durability } = this.settings;
    if (!suspendOnPromotion || (durability === 0 && (await this.mostWanted()) === 0)) return undefined;
    if (planned) this.#expectedUntil = this.#deps.env.clock.monotonic() + PATIENCE_MS;
    return { reason: 'promotion', time: this.#deps.env.clock.now() };
  }

  /** Without `mounts` it covers all. It always covers the write lease. */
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

  async resume(): Promise<void> {
    if (this.suspension() === undefined) return;
    await this.#store(undefined);
    this.wake();
    this.#deps.report(
      'safety-resumed',
      'info',
      'The suspension has ended: writes depend on the secondaries again.',
    );
  }

  /** Reports a shortage and its end, and ends a suspension whose secondaries have caught up. */
  async review(): Promise<void> {
    // A fenced primary has reported the cause already.
    if (this.#isPrimary() && fenceIn(this.#deps.store.row()) === undefined) await this.#reportShortage();
    await this.#endSuspension();
  }

  /** Why this primary refuses writes now; undefined while it takes all. */
  async blockage(): Promise<string | undefined> {
    if (this.shortage(await this.strictest()) === undefined) return undefined;
    if (this.isOnProbation())
      return 'The witness is renewing the write lease: this primary serves after one "ttl".';
    return this.mayWrite()
      ? 'Too few secondaries follow: this cluster refuses synchronous writes.'
      : `The write lease has lapsed: this primary refuses ${this.guardsReads ? 'reads and writes' : 'writes'}.`;
  }

  /** Counts the secondaries that have finished their first copy, after one has come or gone. */
  async recount(): Promise<void> {
    if (this.settings.writeLease === undefined && !this.#deps.hasWitness && !this.#failover()) return;
    this.#promotable = await this.#listPromotable();
    this.wake();
  }

  /** A secondary has confirmed records or granted the lease. */
  wake(): void {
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

  /** The server's own demand, and the most demanding mounts down to one that no suspension names. */
  async strictest(): Promise<readonly Demand[]> {
    const count = 1 + (this.suspension()?.mounts?.length ?? 0);
    return [
      { path: '', secondaries: undefined },
      ...(await this.#deps.barrier.read((tx) => synchronousMounts(tx, count))),
    ];
  }

  /** The secondaries that `demands` ask for, whatever is suspended. */
  wanted(demands: readonly Demand[]): number {
    const ofServer = this.#isPrimary() ? this.settings.durability : 0;
    return demands.reduce((most, { secondaries = ofServer }) => Math.max(most, secondaries), 0);
  }

  /** What a suspension leaves of the demands. */
  #binding(demands: readonly Demand[]): number {
    const suspension = this.suspension();
    return this.wanted(
      suspension === undefined
        ? demands
        : demands.filter(({ path }) => suspension.mounts?.includes(path) === false),
    );
  }

  /** Only more demanding mounts lack secondaries: their suspension takes nothing from this write. */
  async #isSpared(wanted: number): Promise<boolean> {
    const caughtUp = this.#caughtUp();
    return wanted <= caughtUp && caughtUp < (await this.mostWanted());
  }

  #caughtUp(): number {
    return this.following().filter(({ phase }) => phase === 'stream').length;
  }

  shortage(demands: readonly Demand[]): string | undefined {
    const wanted = this.#binding(demands);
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

  #unconfirmed(text: string): Uncovered {
    this.#deps.env.metrics.increment('vault.replication.dr.writes_unconfirmed');
    return new Uncovered(504, text);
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
