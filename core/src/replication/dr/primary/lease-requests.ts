/** The write lease on one connection. A grant counts from when it was requested, because it may be in transit for long. */
import type { Clock } from '../../../base/env.ts';
import { momentOf } from '../safety/quorum.ts';
import type { Asked } from '../witness/primary-side.ts';
import type { LeaseAsked, Moment } from './session-view.ts';

/** One request is made per heartbeat. This covers more time than a silent connection stays open. */
const REQUESTS_MAX = 20;

export class LeaseRequests {
  readonly #clock: Clock;
  readonly #recent: (Asked & { readonly sequence: number; readonly sent: Moment })[] = [];
  #granted: LeaseAsked | undefined;

  constructor(clock: Clock, granted: LeaseAsked | undefined) {
    this.#clock = clock;
    this.#granted = granted;
  }

  /** When the request that was granted last was made. */
  get lastGranted(): LeaseAsked | undefined {
    return this.#granted;
  }

  /** The pong with this sequence number requests the lease. */
  requested(sequence: number, asked: Asked): void {
    this.#recent.push({ ...asked, sequence, sent: momentOf(this.#clock) });
    if (this.#recent.length > REQUESTS_MAX) this.#recent.shift();
  }

  /** A grant for an unknown request is ignored. */
  granted(sequence: number, isStored: boolean): void {
    const request = this.#recent.find((each) => each.sequence === sequence);
    if (request?.leaseMs !== undefined) this.#granted = { ...request.sent, ttlMs: request.leaseMs };
    request?.answered?.(isStored);
  }
}
