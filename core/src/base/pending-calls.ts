/**
 * Promises that wait to be settled by their number, of which each request creates some.
 *
 * Each table that a Map outgrows keeps its members and points to the next table. Once one of them is in V8's old generation, all
 * later members follow it there, with the requests that they lead to. So a member is only a holder, and is emptied.
 */

type Settlers = { resolve(result: unknown): void; reject(failure: unknown): void };

export class PendingCalls {
  readonly #holders = new Map<number, { settlers: Settlers | undefined }>();
  #lastId = 0;

  /** Gives the number of the call, from 1 on. */
  add(settlers: Settlers): number {
    this.#holders.set(++this.#lastId, { settlers });
    return this.#lastId;
  }

  /** Undefined if the call was taken or rejected before. */
  take(id: number): Settlers | undefined {
    const holder = this.#holders.get(id);
    if (holder === undefined) return undefined;
    const { settlers } = holder;
    holder.settlers = undefined;
    this.#holders.delete(id);
    return settlers;
  }

  rejectAll(failure: () => unknown): void {
    for (const id of this.#holders.keys()) this.take(id)?.reject(failure());
  }
}
