/** The types that describe where a sync fetches its entries, and the throttle that limits its bandwidth. */

import type { Signal, Timers } from '../../base/env.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { SyncClient } from './client.ts';
import type { SyncRequest } from './frames.ts';
import type { SyncProgress } from './progress.ts';

export type CopySource<Kinds extends SyncRequest['kind']> = Rate & { readonly primary: SyncClient<Kinds> };

/** A `bytesPerSecond` of 0 is unlimited. */
type Rate = { readonly progress: SyncProgress; readonly bytesPerSecond: number };

export class Throttle {
  readonly #timers: Timers;
  readonly #rate: Rate;
  readonly #signal: Signal;
  /** `progress.bytes` at the last wait. */
  #waitedFor: number;

  constructor(timers: Timers, rate: Rate, signal: Signal) {
    this.#timers = timers;
    this.#rate = rate;
    this.#signal = signal;
    this.#waitedFor = rate.progress.bytes;
  }

  count(entries: readonly Entry[]): void {
    for (const { key, value } of entries) this.#rate.progress.bytes += key.length + value.length;
  }

  /** Sleeps for as long as the bytes counted since the last call take at the rate limit. Throws once the signal is aborted. */
  async wait(): Promise<void> {
    if (this.#signal.aborted) throw this.#signal.reason;
    const { progress, bytesPerSecond } = this.#rate;
    const bytes = progress.bytes - this.#waitedFor;
    this.#waitedFor = progress.bytes;
    if (bytesPerSecond > 0) await this.#timers.sleep((bytes * 1000) / bytesPerSecond, this.#signal);
  }
}
