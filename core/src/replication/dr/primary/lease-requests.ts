/**
 * Tracks write lease requests on one connection. The primary requests the lease in each heartbeat reply, and the secondary
 * responds with a grant. A grant counts from when it was requested, because it may be in transit for a long time.
 */
import type { Clock } from '../../../base/env.ts';
import { momentOf } from '../safety/quorum.ts';
import type { PongRequest } from '../witness/primary-side.ts';
import type { LeaseRequest, Moment } from './session-view.ts';

/** One request is made per heartbeat. This covers more time than a silent connection stays open. */
const REQUESTS_MAX = 20;

export class LeaseRequests {
  readonly #clock: Clock;
  readonly #recent: (PongRequest & { readonly sequence: number; readonly sent: Moment })[] = [];
  #granted: LeaseRequest | undefined;

  constructor(clock: Clock, granted: LeaseRequest | undefined) {
    this.#clock = clock;
    this.#granted = granted;
  }

  /** The time and length of the most recently granted request. */
  get lastGranted(): LeaseRequest | undefined {
    return this.#granted;
  }

  /** Records that the pong (heartbeat reply) with this sequence number requests the lease. */
  requested(sequence: number, asked: PongRequest): void {
    this.#recent.push({ ...asked, sequence, sent: momentOf(this.#clock) });
    if (this.#recent.length > REQUESTS_MAX) this.#recent.shift();
  }

  /**
   * Records a grant. `isStored` is false if the secondary could not store whether automatic failover is armed. A grant for an
   * unknown request is ignored.
   */
  granted(sequence: number, isStored: boolean): void {
    const request = this.#recent.find((each) => each.sequence === sequence);
    if (request?.leaseMs !== undefined) this.#granted = { ...request.sent, ttlMs: request.leaseMs };
    request?.answered?.(isStored);
  }
}
