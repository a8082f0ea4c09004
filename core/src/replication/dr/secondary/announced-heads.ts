/**
 * Measures how fresh a secondary's data is, on one connection.
 *
 * A frame may have been in transit for any length of time, so its arrival proves nothing. A response does: the head that it
 * announces is no older than the request. Under constant writes the secondary never holds that head on arrival, so the
 * announcement is queued and counts once the head is durable here.
 */
import { durableIndex } from '../../../storage/ledger/inbox/durable-index.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import type { Freshness } from './view.ts';

/** One announcement arrives per heartbeat. When the lag outgrows the queue, it is overstated and never understated. */
const PENDING_MAX = 100;

export class AnnouncedHeads {
  readonly #ledger: Reading;
  /** Oldest first. */
  readonly #pending: { readonly index: number; readonly fresh: Freshness }[] = [];

  constructor(ledger: Reading) {
    this.#ledger = ledger;
  }

  /** `fresh` holds the primary's time in the response, and the monotonic time at which the request was sent. */
  add(index: number, fresh: Freshness): void {
    if (this.#pending.length < PENDING_MAX) this.#pending.push({ index, fresh });
  }

  /** Removes the announcements that the ledger has reached, and returns the moment of the latest. */
  takeReached(): Freshness | undefined {
    // During a sync the head's index does not describe the data.
    if (this.#ledger.repairing()) return undefined;
    const index = durableIndex(this.#ledger);
    const firstAhead = this.#pending.findIndex((announced) => announced.index > index);
    return this.#pending.splice(0, firstAhead < 0 ? this.#pending.length : firstAhead).at(-1)?.fresh;
  }
}
