/**
 * Decides whether a primary's write to the witness counts as a renewal of its write lease (../DESIGN.md, rule 9). A witness that
 * was restored from a backup may have forgotten that another cluster was promoted. So a primary whose lease has lapsed must first
 * write for one `ttl` without a gap. In that time the other cluster either fences it or loses its own lease.
 */
import type { Moment } from '../primary/session-view.ts';
import { ageMs, momentOf } from '../safety/quorum.ts';
import type { WitnessParts } from './parts.ts';
import { leaseMsMax, RESTORE_MS_MIN } from './timing.ts';

export class Continuity {
  readonly #parts: WitnessParts;
  #held: Moment | undefined;
  /** The end of the inherited lease, in Unix ms. */
  #inheritedEnd = 0;
  /** This node's consecutive writes: when the first one succeeded (monotonic), and the last one. */
  #run: { readonly since: number; readonly stamp: string; readonly requested: Moment } | undefined;

  constructor(parts: WitnessParts) {
    this.#parts = parts;
  }

  /** Records whether the lease is held now. Call it often. */
  watchLease(): void {
    if (this.#parts.guard.lease()?.remainingMs) this.#held = momentOf(this.#parts.deps.env.clock);
  }

  /** Adopts the end of the lease that an earlier active node of this cluster stored. */
  inherit(leaseEnd: number): void {
    this.#inheritedEnd = leaseEnd;
  }

  /**
   * Begins a write to the witness over the earlier write that `stamp` identifies. Returns whether it counts as a renewal. It does
   * if the lease was held within RESTORE_MS_MIN, the least time that restoring a witness takes, or after one `ttl` of consecutive
   * writes. Call `landed` if it succeeds.
   */
  begin(stamp: string | undefined, ttlMs: number): { readonly counts: boolean; landed(stamp: string): void } {
    const { clock } = this.#parts.deps.env;
    this.watchLease();
    const [run, requested] = [this.#run, momentOf(clock)];
    const since = run?.stamp === stamp && ageMs(clock, run?.requested) < ttlMs ? run?.since : undefined;
    const inheritedMs = this.#inheritedEnd - requested.time;
    return {
      counts:
        ageMs(clock, this.#held) < RESTORE_MS_MIN ||
        (inheritedMs > -RESTORE_MS_MIN && inheritedMs <= ttlMs) ||
        (since !== undefined && requested.monotonic - since >= leaseMsMax({ ttlMs })),
      landed: (written) => {
        this.#run = { since: since ?? clock.monotonic(), stamp: written, requested };
      },
    };
  }
}
