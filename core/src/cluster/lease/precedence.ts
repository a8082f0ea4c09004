/**
 * After a database outage the node that wrote last gets the lease first. A replica may have taken over without the last
 * commits, and only that node remembers all of them. Its lease has expired meanwhile, so the others hold back.
 */
import type { Clock } from '../../base/env.ts';
import { LEASE_MS, LEASE_RENEW_MS } from '../../base/limits.ts';

/** Time for the last writer to reconnect, read the storage and ask for the lease, ms. */
const HOLD_BACK_MS = 2 * LEASE_MS;
/** In a longer gap between two polls a live holder may have lost its lease, ms. */
const GAP_MS_MAX = LEASE_MS - LEASE_RENEW_MS;

export class Precedence {
  readonly #clock: Clock;
  /** The time of the last poll, if it found another node holding the lease. */
  #sawHolder: number | undefined;
  #failed = false;
  #notBefore = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  pollFailed(): void {
    this.#failed = true;
  }

  /** Notes a poll of the lease, and returns whether this node may ask for it now. */
  polled(heldByAnother: boolean): boolean {
    const now = this.#clock.monotonic();
    if (this.#sawHolder !== undefined && (this.#failed || now - this.#sawHolder > GAP_MS_MAX)) {
      this.#notBefore = now + HOLD_BACK_MS;
    }
    this.#failed = false;
    this.#sawHolder = heldByAnother ? now : undefined;
    return !heldByAnother && now >= this.#notBefore;
  }
}
