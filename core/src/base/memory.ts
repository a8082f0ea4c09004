/**
 * In-memory state with an owner. A module declares a slot and holds no data itself: each owner has its own value for the
 * slot, and the value ends with the owner.
 */

/** Declares a piece of state. Define it as a constant: its identity is the key. */
export type Slot<T> = { readonly create: () => T };

export class Memory {
  readonly #values = new Map<Slot<unknown>, unknown>();

  /** The value of `slot`, created on first use. */
  of<T>(slot: Slot<T>): T {
    if (!this.#values.has(slot)) this.#values.set(slot, slot.create());
    // The cast is safe, because this slot created the value.
    return this.#values.get(slot) as T;
  }

  /** Drops every value. Work that still holds one writes to an object that nobody reads again. */
  clear(): void {
    this.#values.clear();
  }
}
