/**
 * Computes when a secondary may claim the primary role at the witness, and when it may promote itself (../DESIGN.md, rules 6 and
 * 7). Both depend on how long the primary has been silent, or has reported that it cannot serve (is unfit). It is silent while it
 * requests no grant of its write lease over the link, and writes no renewal to the record at the witness. A stamp identifies one
 * such write.
 */
import type { Clock } from '../../../base/env.ts';
import type { WitnessReadResult } from './client.ts';
import type { FailoverTerms } from './messages.ts';
import type { FailoverSettings } from './settings.ts';
import { CALL_MS_MAX } from './store.ts';
import { leaseMsMax, objectionMs, REGAIN_MS_MAX, RESTORE_MS_MIN } from './timing.ts';

/** Tracks that silence in monotonic time. A new active node knows nothing of the time before it started. */
export class Silence {
  readonly #clock: Clock;
  #grantedAt: number;
  /** When a renewal was last seen, unless that asked for a takeover or gave no lease. */
  #renewedAt = Number.NEGATIVE_INFINITY;
  #stamp: string | undefined;
  /** Since this time the record has been read without a gap, and no other node has written it. */
  #unchangedSince = Number.POSITIVE_INFINITY;
  /** When this node last saw the record change. */
  #changedAt = Number.NEGATIVE_INFINITY;
  #readAt = Number.NEGATIVE_INFINITY;
  /** Until when the primary counts as unfit, according to its last heartbeat. */
  #unfitUntil = 0;
  /** When the last renewal was seen, if it asked for a takeover. */
  #unfitAt = Number.NEGATIVE_INFINITY;
  /** Since when the primary has been unfit, if it asks for no grant. As of the heartbeat `at`. */
  #yielding: { readonly since: number; readonly at: number } | undefined;
  #mayBeCopy = true;
  #claimedAt = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#grantedAt = clock.monotonic();
  }

  /** The stamp of the last write before this node's claim. */
  get stamp(): string | undefined {
    return this.#stamp;
  }

  get grantedAt(): number {
    return this.#grantedAt;
  }

  get renewedAt(): number {
    return this.#renewedAt;
  }

  get changedAt(): number {
    return this.#changedAt;
  }

  /** Whether the primary has reported within the delay that it cannot serve, in its last heartbeat or its last renewal. */
  isUnfit({ delayMs }: FailoverSettings): boolean {
    return this.isUnfitByHeartbeat() || this.#clock.monotonic() < this.#unfitAt + delayMs;
  }

  isUnfitByHeartbeat(): boolean {
    return this.#clock.monotonic() < this.#unfitUntil;
  }

  /** Restarts the silence, as after a grant. */
  restart(): void {
    this.#grantedAt = this.#clock.monotonic();
  }

  /** Records whether the primary reports itself as unfit. Call it for each heartbeat. */
  onHeartbeat(terms: FailoverTerms | undefined): void {
    const at = this.#clock.monotonic();
    this.#unfitUntil = terms?.unfitMs ? at + terms.settings.delayMs : 0;
    this.#yielding = terms?.unfitMs && !terms.isAsking ? { since: at - terms.unfitMs, at } : undefined;
    this.#mayBeCopy = false;
  }

  /**
   * Records this node's claim. A node that has never been in contact with the primary may be a clone of the real secondary, and
   * would mistake an idle primary for a silent one. So it waits before promoting itself, which lets the real secondary withdraw
   * the claim.
   */
  claimed(): void {
    if (this.#mayBeCopy) this.#claimedAt = this.#clock.monotonic();
  }

  /**
   * Records a read of the witness. Call it for each one, except those that show this node's claim, which proves that no node has
   * renewed.
   */
  note(reading: WitnessReadResult): void {
    const now = this.#clock.monotonic();
    const hasGap = now - this.#readAt > RESTORE_MS_MIN + CALL_MS_MAX;
    this.#readAt = reading.kind === 'ok' ? now : Number.NEGATIVE_INFINITY;
    if (reading.kind !== 'ok') return;
    const { stamp, record } = reading;
    const isNew = stamp !== this.#stamp;
    if (isNew && this.#stamp !== undefined) this.#changedAt = now;
    if (isNew || hasGap) this.#unchangedSince = now;
    if (isNew && !record.unfit && !record.probation) this.#renewedAt = now;
    if (isNew) this.#unfitAt = record.unfit ? now : Number.NEGATIVE_INFINITY;
    this.#stamp = stamp;
  }

  /** When this node may claim. An unfit primary renews until the claim, which therefore comes early. */
  claimAt(settings: FailoverSettings): number {
    const earlyMs = Number.isFinite(this.#unfitAt) ? Math.min(leaseMsMax(settings), settings.delayMs / 2) : 0;
    return this.outageAt(settings) - earlyMs;
  }

  /**
   * When the silence counts as an outage. While the primary asks for a takeover, the delay counts from the start of its
   * unfitness, so an election here does not restart it.
   */
  outageAt(settings: FailoverSettings): number {
    const silentSince = Math.max(this.#grantedAt, this.#renewedAt);
    const yielding = this.#yielding;
    const isYielding = yielding !== undefined && this.#clock.monotonic() - yielding.at < REGAIN_MS_MAX;
    const since = isYielding ? Math.min(yielding.since, silentSince) : silentSince;
    return Math.max(since + settings.delayMs, silentSince + leaseMsMax(settings));
  }

  /** The time by which the primary's lease had ended, unless it has written the record since `stamp`. */
  servedUntil(settings: FailoverSettings): number {
    return Math.max(this.#grantedAt, this.#unchangedSince) + leaseMsMax(settings);
  }

  /** When this node may promote itself: every grant and every renewal has ended by then. */
  promoteAt(settings: FailoverSettings): number {
    return Math.max(
      this.outageAt(settings),
      this.#unchangedSince + leaseMsMax(settings),
      this.#claimedAt + objectionMs(settings),
    );
  }
}
