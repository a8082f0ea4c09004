/** Paces the requests to one server. After a 429 all of them wait, and then go on at half the rate. */
import { backoffMs } from '@holdfast/api/retry';

/** Without Retry-After, which Vault sends only with enable_rate_limit_response_headers, the waits double. */
const WAIT_MS_MIN = 500;
const WAIT_MS_MAX = 16_000;
/** Vault rounds Retry-After down to whole seconds. */
const ROUNDING_MS = 1000;
/** The run ends if a server serves no request for this long. */
const BLOCKED_MS_MAX = 30 * 60_000;
/** The minimum gap between two requests after a 429. */
const GAP_MS_MIN = 10;
const GAP_MS_MAX = 1000;

export class Throttle {
  readonly #pause: (ms: number) => Promise<void>;
  readonly #notify: (waitMs: number) => void;
  #gapMs: number;
  #lastTurn: Promise<unknown> = Promise.resolve();
  #blocked: Promise<void> | undefined;
  /** Counts the waits, so that requests that were refused together wait once. */
  #round = 0;
  /** Requests served since the last wait, and the waits since the last of them. */
  #served = 0;
  #waits = 0;
  #waitedMs = 0;

  /** `rate` is in requests a second; 0 sets no limit. */
  constructor(rate: number, pause: (ms: number) => Promise<void>, notify: (waitMs: number) => void) {
    this.#gapMs = rate === 0 ? 0 : 1000 / rate;
    this.#pause = pause;
    this.#notify = notify;
  }

  /** Resolves when a request may be sent, with the round number to pass to `refused`. */
  async acquire(): Promise<number> {
    const turn = this.#lastTurn
      .then(() => (this.#gapMs > 0 ? this.#pause(this.#gapMs) : undefined))
      .then(() => this.#blocked);
    this.#lastTurn = turn;
    await turn;
    return this.#round;
  }

  /** Records a response other than 429, which resets the backoff. */
  served(): void {
    this.#served += 1;
    this.#waits = 0;
    this.#waitedMs = 0;
  }

  /** Records a 429, which starts a wait and lowers the rate. Returns whether the request is to be sent again. */
  refused(round: number, retryAfterMs: number | undefined): boolean {
    if (round !== this.#round) return true;
    const waitMs =
      retryAfterMs === undefined
        ? backoffMs(Math.max(0, this.#waits - 1), WAIT_MS_MIN, WAIT_MS_MAX)
        : retryAfterMs + ROUNDING_MS;
    if (this.#waitedMs + waitMs > BLOCKED_MS_MAX) return false;
    if (this.#served > 0) {
      // Most quotas count by the second: then the requests served so far are about their rate.
      const slower = Math.max(2 * this.#gapMs, 2000 / this.#served, GAP_MS_MIN);
      this.#gapMs = Math.max(this.#gapMs, Math.min(slower, GAP_MS_MAX));
    }
    this.#served = 0;
    this.#waits += 1;
    this.#waitedMs += waitMs;
    this.#round += 1;
    this.#notify(waitMs);
    this.#blocked = this.#pause(waitMs);
    return true;
  }
}
