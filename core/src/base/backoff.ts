/** Exponential backoff for a caller that keeps no count of its own. The formula is in `api`, because the CLI uses it too. */
import { backoffMs } from '@holdfast/api/retry';

export class Backoff {
  readonly #firstMs: number;
  readonly #msMax: number;
  #retries = 0;

  constructor(firstMs: number, msMax: number) {
    this.#firstMs = firstMs;
    this.#msMax = msMax;
  }

  /** Returns the pause before the next retry, in ms. */
  next(): number {
    return backoffMs(this.#retries++, this.#firstMs, this.#msMax);
  }

  reset(): void {
    this.#retries = 0;
  }
}
