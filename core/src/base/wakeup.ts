/** A wait that another task can cut short. */
import type { Signal, Timers } from './env.ts';
import { createScope, orAborted } from './scope.ts';

/** A pause that only a wake-up ends. */
export const FOREVER: number = Number.POSITIVE_INFINITY;

export class Wakeup {
  readonly #timers: Pick<Timers, 'sleep'>;
  readonly #waiters = new Set<() => void>();
  #isPending = false;

  constructor(timers: Pick<Timers, 'sleep'>) {
    this.#timers = timers;
  }

  /** Whether the next `sleep` is skipped. */
  get isPending(): boolean {
    return this.#isPending;
  }

  wake(): void {
    this.#isPending = true;
    for (const check of this.#waiters) check();
  }

  /**
   * Sleeps between the iterations of one loop. A wake-up during an iteration skips the next sleep. Rejects when `signal` is
   * aborted.
   */
  async sleep(ms: number, signal?: Signal): Promise<void> {
    if (!this.#isPending) await this.#wait(() => true, ms, signal);
    this.#isPending = false;
    if (signal?.aborted) throw signal.reason;
  }

  /** Resolves when `holds` is true, which each wake-up checks, or after `ms`. Any number of tasks may wait. */
  async until(holds: () => boolean, ms: number, signal?: Signal): Promise<void> {
    if (!holds() && ms > 0) await this.#wait(holds, ms, signal);
    if (signal?.aborted) throw signal.reason;
  }

  async #wait(holds: () => boolean, ms: number, signal?: Signal): Promise<void> {
    const wait = createScope(signal);
    const check = () => void (holds() && wait.end());
    this.#waiters.add(check);
    const timeout =
      ms === FOREVER
        ? orAborted(new Promise(() => undefined), wait.signal)
        : this.#timers.sleep(ms, wait.signal);
    await timeout.catch(() => undefined);
    this.#waiters.delete(check);
    // Ending the scope removes its listener from `signal`.
    void wait.end();
  }
}
