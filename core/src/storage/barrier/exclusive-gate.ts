/**
 * A gate that is open to all callers until one needs exclusive access; the others then wait at it. It prevents the starvation of
 * a transaction that keeps losing conflicts.
 */
import { Mutex } from '../../base/mutex.ts';

export class ExclusiveGate {
  readonly #mutex = new Mutex();
  #closed: Promise<void> | undefined;

  /** Resolves when no caller has exclusive access. */
  async pass(): Promise<void> {
    while (this.#closed !== undefined) await this.#closed;
  }

  /** Runs `work` with the gate closed. Callers that passed earlier may still be running. */
  alone<T>(work: () => Promise<T>): Promise<T> {
    return this.#mutex.run(async () => {
      const { promise, resolve: open } = Promise.withResolvers<void>();
      this.#closed = promise;
      try {
        return await work();
      } finally {
        this.#closed = undefined;
        open();
      }
    });
  }
}
