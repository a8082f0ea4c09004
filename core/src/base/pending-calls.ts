/**
 * A table of pending promises, which are settled by call ID. Each request creates several.
 *
 * When a Map grows, its old hash table keeps its entries and points to the new one. Once such a table is in V8's old generation,
 * all later entries are promoted too, with the requests that they reference. So each entry is only a holder, which is emptied
 * when the call is taken.
 */

type Settlers = { resolve(result: unknown): void; reject(failure: unknown): void };

export class PendingCalls {
  readonly #holders = new Map<number, { settlers: Settlers | undefined }>();
  #lastId = 0;

  /** Registers a call and returns its ID, starting at 1. */
  add(settlers: Settlers): number {
    this.#holders.set(++this.#lastId, { settlers });
    return this.#lastId;
  }

  /** Removes a call and returns its callbacks. Returns undefined if it was already taken or rejected. */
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
