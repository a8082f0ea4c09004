/**
 * Automatic failover on a secondary, from the start of its role to its stop (rules 6 and 7). Until it has settings it runs no task.
 *
 * Invariants
 *   -  The permit is in memory only, and ends with this role: a restart, an election or another primary leaves none.
 *   -  No grant leaves between the decision to claim and the end of that attempt.
 *   -  A commit precedes the first grant and every withdrawal. So neither comes from a deposed node, nor after a promotion whose
 *      commit only seemed to fail.
 */
import type { Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { repeat } from '../../../base/repeat.ts';
import { orAborted, type Scope, withDeadline } from '../../../base/scope.ts';
import { reasonOf } from '../../skeleton/words.ts';
import type { Moment } from '../primary/session-view.ts';
import { failoverIn } from '../rows.ts';
import { momentOf } from '../safety/quorum.ts';
import type { Found, Reading, WitnessClient } from './client.ts';
import { proveActive } from './commit-check.ts';
import type { FailoverReport, FailoverTerms } from './messages.ts';
import type { WitnessParts } from './parts.ts';
import { type WitnessRecord, withClaim, withoutClaim } from './record.ts';
import type { FailoverSettings } from './settings.ts';
import { REASON } from './texts.ts';
import { pollMs, TICK_MS } from './timing.ts';
import type { Claim } from './view.ts';

/** From a claim until the promotion stops this role. Nobody serves meanwhile. */
const PROMOTION_MS_MAX = 60_000;

/** `attempt` names the claims that were sent under this permit. */
type Permitted = {
  readonly kind: 'permitted';
  readonly stamp: string;
  readonly settings: FailoverSettings;
  attempt?: string;
};

type State =
  | { readonly kind: 'unpermitted'; readonly reason: string }
  | Permitted
  | { readonly kind: 'claiming' }
  | { readonly kind: 'promoting'; readonly claim: Claim; readonly record: WitnessRecord };

export class SecondarySide {
  readonly #parts: WitnessParts;
  readonly #client: WitnessClient;
  readonly #scope: Scope;
  #state: State = { kind: 'unpermitted', reason: REASON.noHeartbeat };
  /** With what has been reported about the silence since then. */
  #lastGrant: (Moment & { reported?: 'obstacle' | 'failover' }) | undefined;
  #recordId = '';
  #seen: Omit<FailoverReport, 'obstacle'> = { recordId: '', stamp: '', witnessError: '' };
  /** A probe that found a flaw is repeated only when an operator sets up the record again. */
  #probed: { readonly recordId: string; readonly flaw: string } | undefined;
  #hasCommitted = false;
  #isRunning = false;
  /** Monotonic. */
  #polledAt = Number.NEGATIVE_INFINITY;

  constructor(parts: WitnessParts, client: WitnessClient, scope: Scope) {
    this.#parts = parts;
    this.#client = client;
    this.#scope = scope;
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  /** Idempotent. */
  start(): void {
    const { deps, log, store } = this.#parts;
    if (this.#isRunning || failoverIn(store.row()) === undefined) return;
    this.#isRunning = true;
    repeat(this.#scope, deps.env.timers, TICK_MS, {
      run: async () => (this.#isPollDue() ? this.#poll() : undefined),
      failed: (error) => log.write('warn', 'could not check the witness; retrying', { error: String(error) }),
    });
  }

  /** For each pong. Resolves with whether this cluster may grant. */
  async heard(terms: FailoverTerms | undefined): Promise<boolean> {
    const { deps } = this.#parts;
    if (terms === undefined && !this.#isRunning) return true;
    if (!this.#isClaiming()) await this.#storeSettings(terms?.settings);
    if (this.#isClaiming() || deps.leadership?.isCertain() === false) return false;
    if (terms === undefined) this.forget(REASON.off);
    if (!terms?.isAsking) return true;
    const { permit, reason, settings, recordId } = terms;
    const isNewPermit = permit !== '' && permit !== this.#seen.stamp;
    if (isNewPermit || recordId !== this.#recordId) this.#polledAt = Number.NEGATIVE_INFINITY;
    this.#recordId = recordId;
    this.#lastGrant = momentOf(deps.env.clock);
    this.#state =
      permit === '' ? { kind: 'unpermitted', reason } : { kind: 'permitted', stamp: permit, settings };
    return true;
  }

  /** The silence that follows is no outage. */
  forget(reason: string): void {
    this.#lastGrant = undefined;
    if (!this.#isClaiming()) this.#state = { kind: 'unpermitted', reason };
  }

  /** For each ping. */
  report(): FailoverReport | undefined {
    return this.#isRunning ? { ...this.#seen, obstacle: this.#obstacle() ?? '' } : undefined;
  }

  whyNotArmed(): string | undefined {
    if (this.#isClaiming()) return undefined;
    return this.isDesignated() && this.#state.kind === 'unpermitted' ? this.#state.reason : this.#obstacle();
  }

  isDesignated(): boolean {
    const { settings, clusterId } = this.#parts;
    return settings().mode !== 'off' && settings().secondaryClusterId === clusterId();
  }

  /** The record with `claim`, unless that was abandoned. Final once the role has stopped. */
  recordOf(claim: Claim): WitnessRecord | undefined {
    return this.#state.kind === 'promoting' && this.#state.claim === claim ? this.#state.record : undefined;
  }

  #isClaiming(): boolean {
    return this.#state.kind === 'claiming' || this.#state.kind === 'promoting';
  }

  #obstacle(): string | undefined {
    const { store, observer } = this.#parts;
    if (!this.isDesignated()) return REASON.notDesignated;
    return store.role() === 'secondary' ? observer.failoverObstacle() : REASON.notFollowing;
  }

  async #storeSettings(autoFailover: FailoverSettings | undefined): Promise<void> {
    const { store } = this.#parts;
    if (JSON.stringify(autoFailover) !== JSON.stringify(failoverIn(store.row())))
      await store.amend('secondary', (row) => ({ ...row, autoFailover }));
    if (!this.#hasCommitted && autoFailover?.mode === 'on') {
      await proveActive(this.#parts, 'secondary', this.signal);
      this.#hasCommitted = true;
    }
    this.start();
  }

  /** The monotonic time at which the silence of the primary becomes an outage. */
  #outageAt(): number {
    const { delayMs } = this.#state.kind === 'permitted' ? this.#state.settings : this.#parts.settings();
    return (this.#lastGrant?.monotonic ?? Number.POSITIVE_INFINITY) + delayMs;
  }

  #isPollDue(): boolean {
    const settings = this.#parts.settings();
    if (settings.mode === 'off') return this.#recordId !== this.#seen.recordId;
    const [now, outageAt] = [this.#now(), this.#outageAt()];
    return now >= this.#polledAt + pollMs(settings) || (this.#polledAt < outageAt && outageAt <= now);
  }

  async #poll(): Promise<void> {
    const [before, recordId] = [this.#state, this.#recordId];
    this.#polledAt = this.#now();
    const reading = await this.#client.read(this.signal);
    // A permit that arrived during the read may be newer than the record.
    if (this.#state === before) {
      if (before.kind === 'permitted' && isVoid(before, reading))
        this.#state = { kind: 'unpermitted', reason: reading.kind === 'ok' ? REASON.voided : reading.error };
      if (this.#now() >= this.#outageAt()) await this.#onOutage(reading);
    }
    if (reading.kind === 'ok') await this.#withdraw(reading);
    const stamp = reading.kind === 'ok' ? reading.stamp : this.#seen.stamp;
    this.#seen = {
      recordId,
      stamp,
      witnessError:
        errorOf(reading, recordId) || (await this.#probe(recordId)) || (this.#client.writeError ?? ''),
    };
    this.#client.checkWritesIfDue(this.#scope);
  }

  /** A read proves little: this site may lack the right to write, or have a gateway that drops the condition of a swap. */
  async #probe(recordId: string): Promise<string> {
    if (this.#probed !== undefined && (this.#probed.flaw === '' || this.#probed.recordId === recordId))
      return this.#probed.flaw;
    const failure = await this.#client.probe(this.signal);
    if (failure?.kind === 'unreachable') return failure.error;
    this.#probed = { recordId, flaw: failure?.error ?? '' };
    return this.#probed.flaw;
  }

  async #onOutage(reading: Reading): Promise<void> {
    const { observer, report, settings } = this.#parts;
    const [state, lastGrant] = [this.#state, this.#lastGrant];
    if (lastGrant === undefined || !this.isDesignated()) return;
    const obstacle = this.whyNotArmed() ?? (reading.kind === 'ok' ? undefined : reading.error);
    if (
      obstacle === undefined &&
      reading.kind === 'ok' &&
      state.kind === 'permitted' &&
      state.settings.mode === 'on'
    )
      return this.#claim(state, reading, lastGrant);
    const outcome = obstacle === undefined ? 'failover' : 'obstacle';
    if (lastGrant.reported === outcome || lastGrant.reported === 'failover') return;
    lastGrant.reported = outcome;
    if (settings().mode === 'observe') observer.wouldFailOver({ lastGrant: lastGrant.time, obstacle });
    else if (obstacle !== undefined)
      report(
        'auto-failover-withheld',
        'warn',
        `The primary is silent, but this cluster does not take over: ${obstacle}.`,
      );
  }

  async #claim(permit: Permitted, from: Found, lastGrant: Moment): Promise<void> {
    const { deps, clusterId } = this.#parts;
    if (deps.leadership?.isCertain() === false) return;
    permit.attempt ??= uuid(deps.env.entropy);
    this.#state = { kind: 'claiming' };
    const result = await this.#client.swap(
      from,
      withClaim(from.record, clusterId(), permit.attempt),
      this.signal,
    );
    if (result.kind !== 'ok') {
      // The next read shows who won. A grant before that replaces the permit, and so abandons the attempt.
      this.#state = permit;
      return;
    }
    const { delayMs, maxLossMs } = permit.settings;
    const claim = { lastGrant: lastGrant.time, claimed: deps.env.clock.now(), delayMs, maxLossMs };
    this.#state = { kind: 'promoting', claim, record: result.record };
    await this.#promote(claim);
  }

  /** The promotion stops this role, and waits for this task. If it fails after that, the next role withdraws the claim. */
  async #promote(claim: Claim): Promise<void> {
    const { deps, observer, report } = this.#parts;
    const failure = await withDeadline(deps.env.timers, PROMOTION_MS_MAX, 'timed out', () =>
      orAborted(observer.failOver(claim), this.signal),
    ).then(() => 'it did not start', reasonOf);
    if (this.signal.aborted) throw this.signal.reason;
    this.#state = { kind: 'unpermitted', reason: REASON.abandoned(failure) };
    this.#lastGrant = undefined;
    this.#polledAt = Number.NEGATIVE_INFINITY;
    report('auto-failover-abandoned', 'error', `Automatic failover was abandoned: ${this.#state.reason}.`);
  }

  /** Rule 7: takes back a claim of this cluster that no attempt is using. */
  async #withdraw(from: Found): Promise<void> {
    const { clusterId, report } = this.#parts;
    const own = from.record.claims.find((claim) => claim.clusterId === clusterId());
    if (own === undefined || (this.#state.kind === 'permitted' && this.#state.attempt === own.attempt))
      return;
    await proveActive(this.#parts, 'secondary', this.signal);
    const result = await this.#client.swap(from, withoutClaim(from.record, clusterId()), this.signal);
    if (result.kind === 'ok')
      report('auto-failover-withdrawn', 'warn', 'This cluster withdrew its claim at the witness.');
  }

  #now(): number {
    return this.#parts.deps.env.clock.monotonic();
  }
}

/** Any write voids a permit, except a claim under it whose response was lost. */
function isVoid(permit: Permitted, reading: Reading): boolean {
  if (reading.kind !== 'ok') return reading.kind !== 'unreachable';
  const isOwnClaim = permit.attempt !== undefined && reading.record.claims.at(-1)?.attempt === permit.attempt;
  return reading.stamp !== permit.stamp && !isOwnClaim;
}

function errorOf(reading: Reading, recordId: string): string {
  if (reading.kind === 'unreachable') return reading.error;
  return reading.kind === 'ok' && (recordId === '' || reading.record.id === recordId)
    ? ''
    : REASON.otherWitness;
}
