/**
 * The witness's part in a promotion (../DESIGN.md, rule 8). The cluster writes a claim into the record at the witness, and waits
 * until the former primary's write lease has ended.
 *
 * A claim only stops the former primary from renewing that lease. The promoted cluster serves once it has renewed the lease at
 * the witness itself, or every other cluster grants it. So of two clusters that are promoted at once, only one serves. The
 * record's `holder` is the primary that renewed last. The steps are `check`, then `secure`, then `settings` in the commit of the
 * promotion.
 */
import type { Signal } from '../../../base/env.ts';
import { uuid } from '../../../base/ids.ts';
import { badRequest } from '../../../base/refusal.ts';
import { ASSUMED_RENEWALS_FEATURE } from '../../../model/tokens/assumed-renewal.ts';
import type { KnownSecondary } from '../known-secondaries.ts';
import { failoverIn } from '../rows.ts';
import type { WitnessClient } from './client.ts';
import type { WitnessParts } from './parts.ts';
import { type WitnessRecord, withClaim } from './record.ts';
import type { SecondarySide } from './secondary-side.ts';
import { afterPromotion, type FailoverSettings, promisesRenewals, withRivals } from './settings.ts';
import { WITNESS_TEXT } from './texts.ts';
import { BRIEF_MS_MAX, leaseMsMax } from './timing.ts';
import type { Claim } from './view.ts';

export type PromotionRequest = {
  /** The claim of an automatic failover. */
  readonly claim?: Claim | undefined;
  readonly withoutWitness?: boolean | undefined;
  /** What is known of the primary. `handed-over`: it follows this cluster already. */
  readonly primary: 'handed-over' | 'demoted' | 'unknown';
  readonly force: boolean;
  readonly signal: Signal;
};

export class WitnessedPromotion {
  readonly #parts: WitnessParts;
  readonly #client: WitnessClient;
  readonly #side: SecondarySide | undefined;
  readonly #request: PromotionRequest;
  #record: WitnessRecord | undefined;
  readonly #wasArmed: boolean;
  #mustClaim = false;
  #isOverridden = false;
  /** When the former primary's lease had ended, monotonic. Undefined if it may have served until the promotion. */
  #servedUntil: number | undefined;

  constructor(
    parts: WitnessParts,
    client: WitnessClient,
    side: SecondarySide | undefined,
    request: PromotionRequest,
  ) {
    this.#parts = parts;
    this.#client = client;
    this.#side = side;
    this.#request = request;
    this.#wasArmed = side?.isArmed() === true;
  }

  /** Whether the operator promoted without the witness, so that the new primary must begin with a suspended write lease. */
  get isOverridden(): boolean {
    return this.#isOverridden;
  }

  /** Cluster IDs of the former primary's secondaries. */
  get secondaries(): readonly string[] {
    return this.#record?.secondaries ?? [];
  }

  /** The epoch counter that the new epoch must exceed. */
  get epochCounter(): number {
    return this.#record?.epoch.counter ?? 0;
  }

  /**
   * Reads the witness, and throws Refusal 400 if this cluster may not be promoted. Call it while the secondary still runs, so
   * that a refusal does not restart its failover delay.
   */
  async check(): Promise<void> {
    const { claim, primary, signal } = this.#request;
    if (claim !== undefined) return this.#mustHold(claim);
    if (primary === 'handed-over' || this.#parts.store.role() === 'warm-standby') return;
    // Read even if this cluster has automatic failover off: it may have missed the change.
    const found = await this.#client.read(
      signal,
      this.#parts.settings().mode === 'on' ? undefined : BRIEF_MS_MAX,
    );
    if (found.kind === 'ok') this.#record = found.record;
    if (this.#latestSettings()?.mode !== 'on') return;
    if (found.kind !== 'ok') return this.#continueWithoutWitness(found.error);
    this.#mustBeEligible(found.record);
    this.#mustClaim = true;
  }

  /**
   * Writes the claim. Call it after the secondary has stopped granting the lease. Resolves when no other cluster's renewal can
   * still be valid.
   */
  async secure(): Promise<void> {
    const { claim, signal } = this.#request;
    if (claim !== undefined) return this.#mustHold(claim);
    if (!this.#mustClaim) return;
    const { deps, clusterId } = this.#parts;
    const { from, result } = await this.#client.update(signal, (record) => {
      this.#mustBeEligible(record);
      return withClaim(record, clusterId(), uuid(deps.env.entropy));
    });
    if (result.kind !== 'ok') return this.#continueWithoutWitness(result.error);
    if (from.kind === 'ok') this.#servedUntil = this.#side?.servedUntil(from.record.settings, from.stamp);
    return this.#awaitRenewal(result.record);
  }

  /**
   * Returns the automatic failover settings of the new primary. `enrolled` is the former primary, if it was enrolled as a
   * secondary.
   */
  settings(enrolled: KnownSecondary | undefined): FailoverSettings | undefined {
    const { deps, clusterId } = this.#parts;
    const before = this.#latestSettings();
    if (before === undefined) return undefined;
    const cooldown = this.#request.claim && { cooldownUntil: deps.env.clock.now() + before.cooldownMs };
    const rivals = [before.primaryClusterId, ...this.#parts.settings().rivals];
    const after = { ...afterPromotion(withRivals(before, rivals), clusterId()), ...cooldown };
    return enrolled?.usedBy === after.secondaryClusterId ? { ...after, secondary: enrolled.id } : after;
  }

  /**
   * Returns until when the former primary may have acknowledged token and lease renewals that this cluster lacks and must make up
   * for, as Unix time in ms. Undefined if there are none. That is no later than the end of the lease that it got with its last
   * sign of life: at the witness, or on the link, which was at `heard`.
   */
  renewalsServedUntil(heard: number): number | undefined {
    const { env, barrier } = this.#parts.deps;
    const settings = this.#latestSettings();
    const isAssumed = barrier.ledger.features().includes(ASSUMED_RENEWALS_FEATURE);
    if (!isAssumed || settings === undefined || !promisesRenewals(settings)) return undefined;
    // A disarmed primary has promised nothing, and may have revoked any number of tokens.
    if (!this.#wasArmed || this.#record?.required === 'open') return undefined;
    const timeOf = (monotonic: number) =>
      env.clock.now() - Math.floor(Math.max(0, env.clock.monotonic() - monotonic));
    const wrote = this.#record?.time ?? timeOf(this.#side?.recordChangedAt() ?? Number.NEGATIVE_INFINITY);
    const leaseEnd = Math.max(heard, wrote) + leaseMsMax(settings);
    return Math.min(leaseEnd, timeOf(this.#servedUntil ?? Number.POSITIVE_INFINITY));
  }

  #mustHold(claim: Claim): void {
    this.#record = this.#side?.recordOf(claim);
    if (this.#record === undefined) throw badRequest(WITNESS_TEXT.claimEnded);
    this.#servedUntil = this.#side?.servedUntil(this.#record.settings);
  }

  #mustBeEligible(record: WitnessRecord): void {
    const [row, { force, primary }] = [this.#parts.store.row(), this.#request];
    if (force || (primary === 'demoted' && this.#isInHistory(record))) return;
    // A primary that this cluster never followed does not depend on its grants, and would lose all its writes.
    const isOwnPrimary = row.mode === 'secondary' && row.link?.primaryClusterId === record.holder;
    if (!isOwnPrimary && !this.#isInHistory(record))
      throw badRequest(WITNESS_TEXT.replaced(record.holder, record.epoch.counter));
    // A claim does not stop a primary that has lost the witness, and serves on the grants of other secondaries.
    if (![record.holder, ...record.secondaries].includes(this.#parts.clusterId()))
      throw badRequest(WITNESS_TEXT.notGrantor);
  }

  #isInHistory({ epoch }: WitnessRecord): boolean {
    return this.#parts.deps.barrier.ledger.epochs().some(({ id }) => id === epoch.id);
  }

  #latestSettings(): FailoverSettings | undefined {
    const own = failoverIn(this.#parts.store.row());
    const record = this.#record;
    if (own === undefined || record === undefined) return own ?? record?.settings;
    const ahead = record.epoch.counter - this.#parts.deps.barrier.ledger.head().epoch.counter;
    return (ahead || record.settings.revision - own.revision) > 0 ? record.settings : own;
  }

  async #awaitRenewal(record: WitnessRecord): Promise<void> {
    const { deps, log, clusterId } = this.#parts;
    const { primary, signal } = this.#request;
    this.#record = record;
    if (this.#isInHistory(record) && (primary === 'demoted' || record.holder === clusterId())) return;
    const waitMs = leaseMsMax(record.settings);
    log.write('info', "the promotion waits for the end of the primary's lease at the witness", {
      wait_ms: waitMs,
    });
    await deps.env.timers.sleep(waitMs, signal);
  }

  /**
   * Continues without the witness. A demoted primary renews nothing, so its successor serves as soon as all others follow, or the
   * witness returns.
   */
  #continueWithoutWitness(error: string): void {
    if (this.#request.withoutWitness) this.#isOverridden = true;
    else if (this.#request.primary !== 'demoted') throw badRequest(WITNESS_TEXT.needsOverride(error));
  }
}
