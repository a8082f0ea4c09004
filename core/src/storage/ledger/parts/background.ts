/** The work of a ledger that no caller waits for. Its close does. */

import type { Log } from '../../../base/env.ts';

export class Background {
  readonly #log: Log;
  readonly #running = new Set<Promise<void>>();
  #isClosed = false;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Work ends at its next step from then on. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Never rejects. The log says `failed` when `work` fails before the close. */
  watch(work: Promise<void>, failed: string): Promise<void> {
    const watched = work
      .catch((error: unknown) => {
        if (!this.#isClosed) this.#log.write('error', failed, { error: String(error) });
      })
      .finally(() => this.#running.delete(watched));
    this.#running.add(watched);
    return watched;
  }

  close(): void {
    this.#isClosed = true;
  }

  async ended(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }
}
