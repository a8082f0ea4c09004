/** Tracks whether writes are being refused. Logs once when that begins, and once when it ends. */
import type { Log } from '@holdfast/core/base/env';
import { NoFreeSpace } from '@holdfast/core/storage/engine/engine';

export class WriteStop {
  readonly #log: Log | undefined;
  #until: string | undefined;

  constructor(log: Log | undefined) {
    this.#log = log;
  }

  get isStopped(): boolean {
    return this.#until !== undefined;
  }

  /**
   * Records that writes are refused, and returns the error to throw. `until` completes the sentence "the storage is read-only
   * until".
   */
  refuse(reason: string, until: string): NoFreeSpace {
    if (this.#until !== until)
      this.#log?.write('error', `the storage is read-only until ${until}`, { reason });
    this.#until = until;
    return new NoFreeSpace(reason, until);
  }

  /** Records that a write has succeeded again. */
  end(): void {
    if (this.isStopped) this.#log?.write('info', 'the database is writable again');
    this.#until = undefined;
  }
}
