/**
 * Measures how fresh a secondary's data is, on one connection.
 *
 * A frame may have been in transit for any length of time, so its arrival proves nothing. A response does: the head that it
 * announces is no older than the request. Under constant writes the secondary never holds that head on arrival, so the
 * announcement is queued and counts once the head is durable here.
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
