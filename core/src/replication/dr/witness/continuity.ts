/**
 * Decides whether a renewal counts (rule 9). A witness that was restored from a backup may have lost the claim of a cluster that
 * serves by now. So a primary whose lease has lapsed first renews for one `ttl`, in which that cluster fences it or loses its own
 * lease.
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

  /** Begins a write over `stamp`. Returns whether it counts as a renewal; call `landed` if it succeeds. */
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
