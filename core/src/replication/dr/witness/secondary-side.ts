/**
 * Automatic failover on a secondary, from the start of its role to its stop (../DESIGN.md, rules 6 and 7). While the primary is
 * alive, the secondary answers its heartbeats with grants of the write lease. If it is armed and the primary falls silent, it
 * writes a claim into the record at the witness, and then promotes itself. Until it has settings it runs no task. Only the
 * designated secondary does this. Each heartbeat reply (a pong) carries the primary's terms: the settings, and a `permit` that
 * arms or disarms. A stamp identifies one write to the record. A primary is unfit while it cannot serve clients.
 *
 * Invariants
 *   -  What a heartbeat says of the arming is stored before the grant, or else the grant says that it is not.
 *   -  A grant abandons a claim. None is sent while a claim is being written, or during the promotion.
 *   -  A commit precedes the first grant and every withdrawal. So neither comes from a deposed node, nor after a promotion whose
 *      commit only seemed to fail.
 */
import type { Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { Jobs } from '../../../base/jobs.ts';
import { sameJson } from '../../../base/json.ts';
import { Mutex } from '../../../base/mutex.ts';
import { orAborted, type Scope, withDeadline } from '../../../base/scope.ts';
import { durableIndex } from '../../../storage/ledger/inbox/durable-index.ts';
import { reasonOf } from '../../skeleton/words.ts';
import type { GrantResult } from '../protocol/heartbeat.ts';
import { failoverIn } from '../rows.ts';
import type { FoundRecord, WitnessClient, WitnessReadResult } from './client.ts';
import { proveActive } from './commit-check.ts';
import { whyIneligible } from './eligibility.ts';
import { type FailoverReport, type FailoverTerms, PERMITS } from './messages.ts';
import type { WitnessParts } from './parts.ts';
import { type WitnessRecord, withClaim, withoutClaim } from './record.ts';
import type { FailoverSettings } from './settings.ts';
import { Silence } from './silence.ts';
import { CALL_MS_MAX } from './store.ts';
import { REASON } from './texts.ts';
import { pollMs, silenceMsMax, TICK_MS } from './timing.ts';
import type { Claim } from './view.ts';

/** The time limit from a claim until the promotion stops this role. No cluster serves meanwhile. */
const PROMOTION_MS_MAX = 60_000;
/** How long a grant waits for the arming to be stored. */
const STORE_MS_MAX = 500;
const DISARMED = { armedRevision: undefined, armedRecovery: undefined } as const;

type State =
  /** The claim of `attempt` may have landed. `time` is Unix time in ms. */
  | { readonly kind: 'watching'; readonly attempt?: { readonly id: string; readonly time: number } }
  | { readonly kind: 'claiming' }
  | { readonly kind: 'promoting'; readonly claim: Claim; readonly record: WitnessRecord };

export class SecondarySide {
  readonly signal: Signal;
  readonly #parts: WitnessParts;
  readonly #client: WitnessClient;
  readonly #scope: Scope;
  readonly #silence: Silence;
  /** The write for a heartbeat may outlive its connection. */
  readonly #storing = new Mutex();
  /** Whether such a write is running that changes only the arming. */
  #isArming = false;
  #state: State = { kind: 'watching' };
  /**
   * The last grant in Unix ms, and what has been reported about the silence since then. Undefined if that silence is not an
   * outage.
   */
  #lastGrant: { readonly time: number; reported?: 'obstacle' | 'failover' } | undefined;
  /** Both come from the last heartbeat. */
  #permit = '';
  #reason: string = REASON.disarmed;
  /** The last response of the witness. */
  #reading: WitnessReadResult | undefined;
  #recordId = '';
  #seen: Omit<FailoverReport, 'obstacle'> = { recordId: '', stamp: '', witnessError: '' };
  /** A probe that found a flaw is repeated only when an operator sets up the record again. */
  #probed: { readonly recordId: string; readonly flaw: string } | undefined;
  #hasCommitted = false;
  #isRunning = false;
  #hasLoggedUnfit = false;
  /** When the witness was last read, monotonic. */
  #polledAt = Number.NEGATIVE_INFINITY;

  constructor(parts: WitnessParts, client: WitnessClient, scope: Scope, lastContact: number | undefined) {
    const { clock } = parts.deps.env;
    this.#parts = parts;
    this.#client = client;
    this.#scope = scope;
    this.signal = scope.signal;
    this.#silence = new Silence(clock);
    if (this.isArmed()) this.#lastGrant = { time: lastContact ?? clock.now() };
  }

  /** Starts polling the witness, if automatic failover is configured. Idempotent. */
  start(): void {
    const { deps, store } = this.#parts;
    if (this.#isRunning || failoverIn(store.row()) === undefined) return;
    this.#isRunning = true;
    new Jobs(deps.env, 'replication', this.#scope).every(TICK_MS, {
      name: 'check the witness',
      run: async () => (this.#isPollDue() ? this.#poll() : undefined),
      failure: ['warn', 'could not check the witness; retrying'],
    });
  }

  /** Handles the terms of each pong. Resolves with whether this cluster may grant. */
  async onPong(terms: FailoverTerms | undefined): Promise<GrantResult> {
    const { deps } = this.#parts;
    if (terms === undefined && !this.#isRunning) return true;
    this.#silence.onHeartbeat(terms);
    const isStored = !this.#isClaiming() && (await this.#store(terms));
    if (this.#isClaiming() || deps.leadership?.isCertain() === false) return false;
    this.#logUnfit();
    if (!terms?.isAsking) return true;
    const { permit, reason, recordId } = terms;
    const isNewPermit = permit !== this.#permit && permit !== this.#seen.stamp;
    if (isNewPermit || recordId !== this.#recordId) this.#polledAt = Number.NEGATIVE_INFINITY;
    [this.#recordId, this.#permit] = [recordId, permit];
    // The first heartbeat of a connection still reports this cluster as absent.
    this.#reason = reason === REASON.absent ? REASON.disarmed : reason;
    this.#lastGrant = { time: deps.env.clock.now() };
    this.#silence.restart();
    this.#state = { kind: 'watching' };
    return isStored || 'unstored';
  }

  /** Disarms, so that the silence that follows is not an outage. Returns undefined if there is nothing to store. */
  disarm(reason: string): Promise<void> | undefined {
    this.#lastGrant = undefined;
    return this.#storeDisarmed(reason);
  }

  /** Returns the report for a ping. */
  report(): FailoverReport | undefined {
    return this.#isRunning ? { ...this.#seen, obstacle: this.#obstacle() ?? '' } : undefined;
  }

  /** Returns why this cluster would not take over, with advice during an outage. Undefined if it would. */
  whyNotArmed(): string | undefined {
    if (this.#isClaiming()) return undefined;
    const reason = this.#whyNoClaim();
    if (!this.isDesignated()) return reason;
    if (this.#now() >= this.#silence.outageAt(this.#parts.settings())) return this.#withRemedy(reason);
    const advice = this.#silence.isUnfitByHeartbeat() ? this.#withRemedy(reason) : undefined;
    return advice === undefined ? reason : REASON.besideUnfit(advice);
  }

  #withRemedy(cause: string | undefined): string | undefined {
    // The primary's last reason does not say what a manual failover risks.
    const isOfPrimary = cause === this.#reason && cause !== REASON.disarmed && cause !== REASON.voided;
    const reason = isOfPrimary ? `${cause}; this cluster may lack writes` : cause;
    const error = this.#parts.settings().mode === 'on' ? this.#client.view()?.error : undefined;
    if (error === undefined) return reason && REASON.byHand(reason);
    return REASON.withoutWitness(reason === undefined || reason === error ? error : `${reason}; ${error}`);
  }

  /** Whether the primary is alive and reports that it cannot serve. */
  isPrimaryUnfit(): boolean {
    return this.#silence.isUnfit(this.#parts.settings());
  }

  /** Logs once for each period of unfitness. */
  #logUnfit(): void {
    const isUnfit = this.isPrimaryUnfit();
    if (isUnfit && !this.#hasLoggedUnfit)
      this.#parts.log.write(
        'warn',
        'the active node of the primary is unfit: "holdfast status" there names the cause',
      );
    this.#hasLoggedUnfit = isUnfit;
  }

  isDesignated(): boolean {
    const { settings, clusterId } = this.#parts;
    return settings().mode !== 'off' && settings().secondaryClusterId === clusterId();
  }

  /**
   * Returns the witness record that contains `claim`, unless the claim was abandoned. The result no longer changes once the role
   * has stopped.
   */
  recordOf(claim: Claim): WitnessRecord | undefined {
    return this.#state.kind === 'promoting' && this.#state.claim === claim ? this.#state.record : undefined;
  }

  /**
   * Returns the monotonic time by which the primary's lease had ended. Undefined unless `stamp` is the last write to the record
   * that this node saw, not counting its own claim.
   */
  servedUntil(settings: FailoverSettings, stamp = this.#silence.stamp): number | undefined {
    return stamp === this.#silence.stamp ? this.#silence.servedUntil(settings) : undefined;
  }

  /** Returns the monotonic time at which this node last saw the record change. */
  recordChangedAt(): number {
    return this.#silence.changedAt;
  }

  #isClaiming(): boolean {
    return this.#state.kind === 'claiming' || this.#state.kind === 'promoting';
  }

  /** Whether this cluster has stored that it is armed. */
  isArmed(): boolean {
    const { armedRevision, revision } = this.#parts.settings();
    return armedRevision === revision && !this.#wasRecovered();
  }

  #wasRecovered(): boolean {
    const { armedRevision, armedRecovery } = this.#parts.settings();
    return armedRevision !== undefined && armedRecovery !== this.#lastRecovery();
  }

  #lastRecovery(): number | undefined {
    return this.#parts.deps.raft?.lastRecovery() || undefined;
  }

  #whyNoClaim(): string | undefined {
    const { deps, store, settings, clusterId } = this.#parts;
    const [reading, row, { ledger }] = [this.#reading, store.row(), deps.barrier];
    if (!this.isDesignated()) return REASON.notDesignated;
    if (!this.isArmed()) return this.#wasRecovered() ? REASON.recovered : this.#reason;
    if (reading?.kind !== 'ok') return reading?.error ?? (this.#seen.witnessError || REASON.unread);
    const claimant = {
      clusterId: clusterId(),
      primaryClusterId: row.mode === 'secondary' ? row.link?.primaryClusterId : undefined,
      settings: settings(),
      epochIds: ledger.epochs().map(({ id }) => id),
      durable: durableIndex(ledger),
    };
    return whyIneligible(reading.record, claimant) ?? this.#obstacle();
  }

  #settingsUnder({ settings, isAsking, permit }: FailoverTerms): FailoverSettings {
    const { armedRevision, armedRecovery } = this.#parts.settings();
    if (permit === PERMITS.unchanged || (permit === PERMITS.open && !isAsking))
      return { ...settings, armedRevision, armedRecovery };
    return permit === PERMITS.open
      ? settings
      : { ...settings, armedRevision: settings.revision, armedRecovery: this.#lastRecovery() };
  }

  #storeDisarmed(reason: string): Promise<void> | undefined {
    this.#reason = reason;
    if (!this.isArmed()) return undefined;
    return this.#parts.store.amend(
      'secondary',
      ({ autoFailover, ...row }) =>
        autoFailover && { ...row, autoFailover: { ...autoFailover, ...DISARMED } },
    );
  }

  #obstacle(): string | undefined {
    const { store, observer } = this.#parts;
    if (!this.isDesignated()) return REASON.notDesignated;
    return store.role() === 'secondary' ? observer.failoverObstacle() : REASON.notFollowing;
  }

  /**
   * Stores the settings and the arming from `terms`, and resolves with whether they are stored. If only the arming has changed,
   * it waits at most STORE_MS_MAX, so that a hung or full disk here does not cost the primary its lease.
   */
  async #store(terms: FailoverTerms | undefined): Promise<boolean> {
    const { deps, settings } = this.#parts;
    const store = () => this.#storing.run(() => this.#storeSettings(terms && this.#settingsUnder(terms)));
    const mayDefer =
      terms !== undefined && this.#hasCommitted && sameJson(terms.settings, { ...settings(), ...DISARMED });
    if (mayDefer && this.#isArming) return false;
    if (!mayDefer || sameJson(this.#settingsUnder(terms), settings())) return store().then(() => true);
    this.#isArming = true;
    const stored = store().finally(() => {
      this.#isArming = false;
    });
    return withDeadline(deps.env.timers, STORE_MS_MAX, 'timed out', () => stored).then(
      () => true,
      () => false,
    );
  }

  async #storeSettings(autoFailover: FailoverSettings | undefined): Promise<void> {
    const { store } = this.#parts;
    if (!sameJson(autoFailover, failoverIn(store.row())))
      await store.amend('secondary', (row) => ({ ...row, autoFailover }));
    if (!this.#hasCommitted && autoFailover?.mode === 'on') {
      await proveActive(this.#parts, 'secondary', this.signal);
      this.#hasCommitted = true;
    }
    this.start();
  }

  #isPollDue(): boolean {
    const settings = this.#parts.settings();
    if (settings.mode === 'off') return this.#recordId !== this.#seen.recordId;
    const silence = this.#silence;
    const times = [this.#polledAt + pollMs(settings), silence.claimAt(settings), silence.promoteAt(settings)];
    return times.some((time, at) => (at === 0 || this.#polledAt < time) && time <= this.#now());
  }

  async #poll(): Promise<void> {
    const [before, recordId] = [this.#state, this.#recordId];
    this.#polledAt = this.#now();
    const reading = await this.#client.read(this.signal);
    if (reading.kind !== 'unreachable') this.#reading = reading;
    if (!this.#isOwnClaim(reading)) this.#silence.note(reading);
    this.#logUnfit();
    // A heartbeat that arrived during the read may be newer than the record.
    if (this.#state === before && this.isDesignated()) await this.#onSilence(reading);
    if (reading.kind === 'ok') await this.#withdraw(reading);
    const stamp = reading.kind === 'ok' ? reading.stamp : this.#seen.stamp;
    const error = errorOf(reading, recordId) || (await this.#probe(recordId)) || this.#client.writeError;
    this.#seen = { recordId, stamp, witnessError: error ?? '' };
    this.#client.checkWritesIfDue(this.#scope);
  }

  /**
   * Probes the witness. A read proves little: this site may lack the right to write, or have a gateway that drops the condition
   * of a swap.
   */
  async #probe(recordId: string): Promise<string> {
    if (this.#probed !== undefined && (this.#probed.flaw === '' || this.#probed.recordId === recordId))
      return this.#probed.flaw;
    // The probe delays the polls, so it must detect a lost route as fast as a read does.
    const failure = await this.#client.probe(this.signal, CALL_MS_MAX);
    if (failure?.kind === 'unreachable') return failure.error;
    this.#probed = { recordId, flaw: failure?.error ?? '' };
    return this.#probed.flaw;
  }

  #isOwnClaim(reading: WitnessReadResult): boolean {
    const attempt = this.#state.kind === 'watching' ? this.#state.attempt : undefined;
    return (
      attempt !== undefined && reading.kind === 'ok' && reading.record.claims.at(-1)?.attempt === attempt.id
    );
  }

  async #onSilence(reading: WitnessReadResult): Promise<void> {
    const [settings, silence, now] = [this.#parts.settings(), this.#silence, this.#now()];
    const refusal = this.#whyNoClaim();
    // Give up the attempt, so that its claim is withdrawn and the primary can renew again.
    if (refusal !== undefined) this.#state = { kind: 'watching' };
    else if (reading.kind === 'ok' && settings.mode === 'on' && now >= silence.claimAt(settings))
      return this.#claim(reading);
    const obstacle = refusal ?? (reading.kind === 'ok' ? undefined : reading.error);
    const linkLostAt = silence.grantedAt + settings.delayMs;
    if (now >= (obstacle === undefined ? silence.outageAt(settings) : linkLostAt))
      this.#reportOutage(obstacle);
    else if (silence.renewedAt >= linkLostAt) this.#reportOutage(REASON.renewing);
    // The record now allows no takeover. Store that here, because a witness that is restored from a backup could allow one again.
    const isOpen = this.#reading?.kind === 'ok' && this.#reading.record.required === 'open';
    if (isOpen && this.isArmed() && now - silence.grantedAt >= silenceMsMax(settings))
      await this.#storeDisarmed(REASON.voided);
  }

  #reportOutage(obstacle: string | undefined): void {
    const { observer, report, settings } = this.#parts;
    const lastGrant = this.#lastGrant;
    if (lastGrant === undefined) return;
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

  async #claim(from: FoundRecord): Promise<void> {
    const { deps, clusterId, settings } = this.#parts;
    const { clock, entropy } = deps.env;
    if (deps.leadership?.isCertain() === false || this.#state.kind !== 'watching') return;
    if (this.#parts.observer.isTestingForFailover()) return;
    let { record } = from;
    let { attempt } = this.#state;
    if (attempt === undefined || !this.#isOwnClaim(from)) {
      attempt = { id: attempt?.id ?? uuid(entropy), time: clock.now() };
      this.#state = { kind: 'claiming' };
      const result = await this.#client.swap(from, withClaim(record, clusterId(), attempt.id), this.signal);
      this.#state = { kind: 'watching', attempt };
      this.#silence.claimed();
      // The next read shows who won. An unfit primary renews as often as this node polls, and must not win every time.
      if (result.kind === 'conflict') this.#polledAt = Number.NEGATIVE_INFINITY;
      if (result.kind !== 'ok') return;
      ({ record } = result);
      this.#parts.log.write('info', 'this cluster claimed the primary role at the witness');
    }
    if (this.#now() < this.#silence.promoteAt(record.settings) || !this.isArmed()) return;
    const { delayMs, maxLossMs } = settings();
    const claim = {
      lastGrant: this.#lastGrant?.time ?? attempt.time,
      claimed: attempt.time,
      delayMs,
      maxLossMs,
      ...(record.unfit && { isUnfit: record.unfit }),
    };
    this.#state = { kind: 'promoting', claim, record };
    await this.#promote(claim);
  }

  /** The promotion stops this role, and waits for this task. If it fails after that, the next role withdraws the claim. */
  async #promote(claim: Claim): Promise<void> {
    const { deps, observer, report } = this.#parts;
    const failure = await withDeadline(deps.env.timers, PROMOTION_MS_MAX, 'timed out', () =>
      orAborted(observer.failOver(claim), this.signal),
    ).then(() => 'it did not start', reasonOf);
    if (this.signal.aborted) throw this.signal.reason;
    this.#state = { kind: 'watching' };
    this.#silence.restart();
    this.#polledAt = Number.NEGATIVE_INFINITY;
    report(
      'auto-failover-abandoned',
      'error',
      `Automatic failover was abandoned: ${REASON.abandoned(failure)}.`,
    );
  }

  /** Withdraws a claim of this cluster that no attempt is using (rule 7). */
  async #withdraw(from: FoundRecord): Promise<void> {
    const { clusterId, report } = this.#parts;
    const own = from.record.claims.find((claim) => claim.clusterId === clusterId());
    if (own === undefined || (this.#state.kind === 'watching' && this.#state.attempt?.id === own.attempt))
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

function errorOf(reading: WitnessReadResult, recordId: string): string {
  if (reading.kind === 'unreachable') return reading.error;
  return reading.kind === 'ok' && (recordId === '' || reading.record.id === recordId)
    ? ''
    : REASON.otherWitness;
}
