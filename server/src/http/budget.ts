/** A limit for the whole process, such as that of requests in flight. Each thread counts its own share in shared memory. */

/** The form of a budget that is passed between threads. */
export type SharedBudget = { readonly max: number; readonly shares: Int32Array };

/** Creates a budget of `max` units, with one counter for each thread. */
export function sharedBudget(max: number, threads = 1): SharedBudget {
  return { max, shares: new Int32Array(new SharedArrayBuffer(threads * Int32Array.BYTES_PER_ELEMENT)) };
}

/** One thread's handle to a shared budget. */
export class Budget {
  readonly #max: number;
  readonly #shares: Int32Array;
  readonly #thread: number;

  /** The main thread is 0. */
  constructor({ max, shares }: SharedBudget, thread = 0) {
    this.#max = max;
    this.#shares = shares;
    this.#thread = thread;
  }

  /**
   * Reserves `amount`. Returns false if it does not fit, even with `reserve` beyond the limit. It adds before it checks, so two
   * threads cannot both take the last unit.
   */
  take(amount: number, reserve = 0): boolean {
    this.add(amount);
    if (this.held() <= this.#max + reserve) return true;
    this.give(amount);
    return false;
  }

  /** Takes `amount` even beyond the limit. */
  add(amount: number): void {
    Atomics.add(this.#shares, this.#thread, amount);
  }

  /** Returns `amount` to the budget. */
  give(amount: number): void {
    Atomics.sub(this.#shares, this.#thread, amount);
  }

  /** The total that all threads hold. */
  held(): number {
    let sum = 0;
    for (let thread = 0; thread < this.#shares.length; thread++) sum += Atomics.load(this.#shares, thread);
    return sum;
  }

  /** Frees the share of a thread that has exited. */
  clear(): void {
    Atomics.store(this.#shares, this.#thread, 0);
  }
}
