/** Runs asynchronous tasks one at a time, in FIFO order. */
export class Mutex {
  #last: Promise<unknown> = Promise.resolve();

  /** Runs `work` after all earlier work has finished or failed. */
  run<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(work);
    this.#last = done.catch(() => undefined);
    return done;
  }

  /** Resolves when all work queued so far has ended. Never rejects. */
  async idle(): Promise<void> {
    await this.#last;
  }
}
