/** A WAL index that only increases, and that callers can wait for. */
import type { Signal, Timers } from '../../base/env.ts';
import { createScope } from '../../base/scope.ts';

type Waiter = { readonly index: number; readonly wake: () => void };

export class RisingIndex {
  readonly #waiters = new Set<Waiter>();
  #value: number;

  constructor(value: number) {
    this.#value = value;
  }

  get value(): number {
    return this.#value;
  }

  raise(index: number): void {
    this.#value = Math.max(this.#value, index);
    for (const waiter of this.#waiters) if (waiter.index <= this.#value) waiter.wake();
  }

  /** Resolves when the value is at least `index`. Rejects when `signal` is aborted first. */
  reached(index: number, signal: Signal): Promise<void> {
    if (this.#value >= index) return Promise.resolve();
    if (signal.aborted) return Promise.reject(signal.reason);
    return new Promise((resolve, reject) => {
      const end = (settle: () => void) => () => {
        this.#waiters.delete(waiter);
        signal.removeEventListener('abort', abort);
        settle();
      };
      const abort = end(() => reject(signal.reason));
      const waiter: Waiter = { index, wake: end(resolve) };
      this.#waiters.add(waiter);
      signal.addEventListener('abort', abort, { once: true });
    });
  }

  /** Whether the value reaches `index` within `ms`, and before `signal` is aborted. */
  async reachedWithin(index: number, ms: number, timers: Timers, signal: Signal): Promise<boolean> {
    if (this.#value >= index) return true;
    const wait = createScope(signal);
    const endings = [this.reached(index, wait.signal), timers.sleep(ms, wait.signal)];
    await Promise.race(endings.map((ending) => ending.catch(() => undefined)));
    await wait.end();
    return this.#value >= index;
  }
}
