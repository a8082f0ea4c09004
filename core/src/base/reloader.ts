/** Keeps in-memory state in sync with stored data. One load runs at a time, and changes during it are coalesced into the next. */

import { Mutex } from './mutex.ts';
import { NeedsWriter } from './refusal.ts';

type State =
  | { readonly kind: 'current' }
  /** `loaded` resolves with a load that began after the last change. */
  | { readonly kind: 'queued' | 'loading'; readonly loaded: Promise<void> }
  | { readonly kind: 'failed' };

export class Reloader {
  readonly #load: () => Promise<void>;
  readonly #failed: (error: unknown) => void;
  readonly #loads = new Mutex();
  #state: State = { kind: 'current' };

  constructor(load: () => Promise<void>, failed: (error: unknown) => void) {
    this.#load = load;
    this.#failed = failed;
  }

  /** The stored data has changed. Starts a load in the background. */
  invalidate(): void {
    if (this.#state.kind === 'queued') return;
    const loaded: Promise<void> = this.#loads.run(async () => {
      const loading = { kind: 'loading', loaded } as const;
      this.#state = loading;
      try {
        await this.#load();
        if (this.#state === loading) this.#state = { kind: 'current' };
      } catch (error) {
        if (this.#state === loading) this.#state = { kind: 'failed' };
        throw error;
      }
    });
    this.#state = { kind: 'queued', loaded };
    // The session of a request worker may end during a load. That is no failure: its requests go to the main thread.
    loaded.catch((error: unknown) => error instanceof NeedsWriter || this.#failed(error));
  }

  /**
   * Returns undefined if every change so far is loaded, and otherwise a promise that resolves when they are. A failed load is
   * retried.
   */
  current(): Promise<void> | undefined {
    if (this.#state.kind === 'failed') this.invalidate();
    return 'loaded' in this.#state ? this.#state.loaded : undefined;
  }
}
