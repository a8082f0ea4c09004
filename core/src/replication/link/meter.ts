/** Counts bytes over the last `spanMs`. */
import type { Clock } from '../../base/env.ts';

/** Bytes that are added within this time share one sample. */
const SAMPLE_MS = 25;

export class Meter {
  readonly #clock: Clock;
  readonly #spanMs: number;
  /** Oldest first. Times are monotonic. */
  readonly #samples: { readonly time: number; bytes: number }[] = [];

  constructor(clock: Clock, spanMs: number) {
    this.#clock = clock;
    this.#spanMs = spanMs;
  }

  add(bytes: number): void {
    const [last, time] = [this.#samples.at(-1), this.#clock.monotonic()];
    if (last !== undefined && time - last.time < SAMPLE_MS) last.bytes += bytes;
    else this.#samples.push({ time, bytes });
    while (time - (this.#samples[0]?.time ?? time) > this.#spanMs) this.#samples.shift();
  }

  /** Returns the bytes of the last `ms`, which is at most the span. */
  within(ms: number): number {
    const since = this.#clock.monotonic() - ms;
    const first = this.#samples.findLastIndex(({ time }) => time < since) + 1;
    return this.#samples.slice(first).reduce((sum, { bytes }) => sum + bytes, 0);
  }

  perSecond(): number {
    return Math.round((1000 * this.within(this.#spanMs)) / this.#spanMs);
  }
}
