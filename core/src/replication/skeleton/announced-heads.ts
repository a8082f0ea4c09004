/**
 * Measures how fresh a secondary's data is, on one connection.
 *
 * The primary announces its last WAL index (head) in each heartbeat response, and that head is at least as recent as the request.
 * Under constant writes the secondary has not reached it on arrival, so announcements are queued. Once a head is durable here,
 * the data is complete up to the time of its request. The arrival time proves nothing, because a frame may have been in transit
 * for any length of time.
 */

/** One announcement arrives per heartbeat. When the lag outgrows the queue, it is overstated and never understated. */
const PENDING_MAX = 600;

export class AnnouncedHeads<Moment> {
  /** Oldest first. */
  readonly #pending: { readonly index: number; readonly asked: Moment }[] = [];

  get areAllReached(): boolean {
    return this.#pending.length === 0;
  }

  /** Queues an announced head. `asked` is when its request was sent. */
  add(index: number, asked: Moment): void {
    if (this.#pending.length < PENDING_MAX) this.#pending.push({ index, asked });
  }

  /** Removes the announcements up to `index`, and returns the moment of the latest. */
  takeReached(index: number): Moment | undefined {
    const firstAhead = this.#pending.findIndex((announced) => announced.index > index);
    return this.#pending.splice(0, firstAhead < 0 ? this.#pending.length : firstAhead).at(-1)?.asked;
  }
}
