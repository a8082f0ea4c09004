/**
 * What a primary needs of its secondaries before it takes a write, and before it acknowledges one.
 *
 * Invariants
 *   R15  `confirm` says `remote:k` only when k secondaries have the head on their disks. It says less only during a
 *        suspension, and then says so.
 *   R33  `confirm` looks at the write lease after the commit. So an acknowledged record is older than the end of the lease.
 */

import type { Env } from '../../../base/env.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { durabilityText, synchronousMounts } from '../../../model/mounts/durability.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Head } from '../../../storage/ledger/ledger.ts';
import { listSecondaries } from '../known-secondaries.ts';
import type { SessionView } from '../primary/session-view.ts';
import type { RoleStore } from '../role-store.ts';
import type { Suspension } from '../rows.ts';
import { TEXT } from '../texts.ts';
import { following, grants, holding, type LeaseGrant } from './quorum.ts';
import type { SafetySettings, WriteLeaseSettings } from './settings.ts';
import { SAFETY_TEXT } from './texts.ts';
import { Waiters } from './waiters.ts';

/** Writes wait through the beginning of a shortage, which a secondary that only dials again does not outlast. */
export const PATIENCE_MS = 2000;

/** A write that the secondaries did not cover: 503 when nothing was written, 504 when it is stored here. */
export class Uncovered extends Refusal {}

/** A mount that a write changes, and its durability; undefined leaves that to the server. */
export type Demand = { readonly path: string; readonly secondaries: number | undefined };

export type WriteLease = WriteLeaseSettings & {
  readonly state: 'held' | 'lapsed' | 'unneeded' | 'suspended';
  /** No more than there are secondaries that could be promoted. */
  readonly required: number;
  /** It needs every one of those, so the promotion of any of them ends it. */
  readonly exclusive: boolean;
  readonly grants: readonly LeaseGrant[];
};

export type WriteGuardDeps = {
  readonly env: Env;
  readonly barrier: BarrierControl;
  readonly settings: SafetySettings;
  readonly store: RoleStore;
  /** Reports a change in the log and in the history. */
  readonly report: (kind: string, level: 'info' | 'warn' | 'error', text: string) => void;
  readonly sessions: () => readonly SessionView[];
};

export class WriteGuard {
  readonly settings: SafetySettings;
  /** The configuration asks something of every write. Otherwise only a mount can. */
  readonly guardsAll: boolean;
  readonly #deps: WriteGuardDeps;
  readonly #waiters: Waiters;
  /** Monotonic time at which a write first met the present shortage, by the durability that it wanted. */
  readonly #shortSince = new Map<number, number>();
  #promotable = Number.POSITIVE_INFINITY;
  /** A suspension ahead of a maintenance lasts until the secondaries have gone and come back. */
  #awaitsOutage = false;
  #blocked = false;
  #ending = false;
  /** Monotonic. Until then a synchronous write waits for the demoted primary, rather than use the suspension. */
  #expectedUntil = Number.NEGATIVE_INFINITY;

  constructor(deps: WriteGuardDeps) {
    this.#deps = deps;
    this.#waiters = new Waiters(deps.env.timers);
    this.settings = deps.settings;
    this.guardsAll = deps.settings.durability > 0 || deps.settings.writeLease !== undefined;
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
    const wanted = this.wanted(demands);
    if (wanted > 0 && this.suspension() !== undefined) {
      await this.#waiters.until(
        () => this.suspension() === undefined,
        this.#expectedUntil - clock.monotonic(),
      );
    }
    if (this.#shortage(demands) !== undefined) {
      const since = this.#shortSince.get(wanted) ?? clock.monotonic();
      this.#shortSince.set(wanted, since);
      const patienceMs = this.#isPrimary() ? since + PATIENCE_MS - clock.monotonic() : 0;
      await this.#waiters.until(() => this.#shortage(demands) === undefined, patienceMs);
      const shortage = this.#shortage(demands);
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
    if (!this.mayWrite()) throw this.#unconfirmed(SAFETY_TEXT.leaseLapsedMeanwhile);
    const wanted = this.wanted(demands);
    const required = await this.required(demands);
    if (required === wanted) return this.#await(wanted);
    return `${await this.#await(required)}; wanted=${durabilityText(wanted)}`;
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

  async #await(wanted: number): Promise<string> {
    const { env, barrier, sessions, settings } = this.#deps;
    if (wanted === 0) return durabilityText(0);
    const { index } = barrier.ledger.head();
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

  lease(): WriteLease | undefined {
    const { writeLease } = this.settings;
    if (writeLease === undefined || !this.#isPrimary()) return undefined;
    const required = Math.min(writeLease.secondaries, this.#promotable);
    const running = grants(this.#deps.sessions(), this.#deps.env.clock, writeLease.ttlMs);
    const byGrants = required === 0 ? 'unneeded' : running.length >= required ? 'held' : 'lapsed';
    const state = this.suspension()?.reason === 'operator' ? 'suspended' : byGrants;
    return { ...writeLease, state, required, exclusive: required === this.#promotable, grants: running };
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
    const { suspendOnPromotion, durability } = this.settings;
    if (!suspendOnPromotion || (durability === 0 && (await this.mostWanted()) === 0)) return undefined;
    if (planned) this.#expectedUntil = this.#deps.env.clock.monotonic() + PATIENCE_MS;
    return { reason: 'promotion', time: this.#deps.env.clock.now() };
  }

  /** Without `mounts` it covers all. It always covers the write lease. */
  async suspend(mounts: readonly string[] = []): Promise<void> {
    if (!this.#isPrimary()) throw badRequest(TEXT.notPrimary);
    if (!this.guardsAll && (await this.mostWanted()) === 0) throw badRequest(SAFETY_TEXT.nothingToSuspend);
    this.#awaitsOutage = await this.#isCovered();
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
    if (this.#isPrimary()) await this.#reportShortage();
    await this.#endSuspension();
  }

  /** Why this primary refuses writes now; undefined while it takes all. */
  async blockage(): Promise<string | undefined> {
    if (this.#shortage(await this.strictest()) === undefined) return undefined;
    return this.mayWrite()
      ? 'Too few secondaries follow: this cluster refuses synchronous writes.'
      : `The write lease has lapsed: this primary refuses ${this.settings.writeLease?.stopsReads ? 'reads and writes' : 'writes'}.`;
  }

  /** Counts the secondaries that have finished their first copy, after one has come or gone. */
  async recount(): Promise<void> {
    if (this.settings.writeLease === undefined) return;
    const known = await this.#deps.barrier.read(listSecondaries);
    this.#promotable = new Set(known.filter(({ proves }) => proves).map(({ usedBy }) => usedBy)).size;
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
      if (!(await this.#isCovered())) this.#awaitsOutage = false;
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

  #shortage(demands: readonly Demand[]): string | undefined {
    const wanted = this.#binding(demands);
    const lease = this.lease();
    if (lease?.state === 'lapsed') return SAFETY_TEXT.leaseLapsed(lease.grants.length, lease.required);
    if (wanted === 0) return undefined;
    if (!this.#isPrimary()) return SAFETY_TEXT.notReplicated(wanted);
    const { length } = this.following();
    return length < wanted ? SAFETY_TEXT.tooFew(length, wanted) : undefined;
  }

  async #isCovered(): Promise<boolean> {
    const wanted = await this.mostWanted();
    const { required = 0, grants: running = [] } = this.lease() ?? {};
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
    if ((why !== undefined) === this.#blocked) return;
    this.#blocked = why !== undefined;
    if (why !== undefined) this.#deps.report('writes-blocked', 'error', why);
    else this.#deps.report('writes-unblocked', 'info', 'This primary takes all writes again.');
  }
}
