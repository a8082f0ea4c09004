/**
 * Lets a group commit wait for the clients of the last one. On Raft a commit costs the cluster as much as several transactions do.
 * Busy clients otherwise fall into small groups that take turns: one is committed while the others send their next requests.
 */
import { createScope, type Scope } from '../../../base/scope.ts';
import type { LedgerEnv } from '../env.ts';

/** Fewer clients are limited by latency, not by CPU time. */
const CLIENTS_MIN = 8;
/** Nobody waits for the slowest of them. */
const AWAITED_PART = 0.9;
/** The longest wait: as a multiple of the last commit's duration, and in ms. */
const WAIT_FACTOR = 2;
const WAIT_MS_MAX = 40;
/** Clients that write at their own pace do not come back. After so many vain waits in a row, so many commits do not wait. */
const VAIN_WAITS_MAX = 2;
const SKIPPED_COMMITS = 32;

export class Gathering {
  readonly #env: Pick<LedgerEnv, 'clock' | 'timers'>;
  #awaited = 0;
  /** Monotonic ms. */
  #until = 0;
  #waiting: Scope | undefined;
  #vainWaits = 0;
  #toSkip = 0;

  constructor(env: Pick<LedgerEnv, 'clock' | 'timers'>) {
    this.#env = env;
  }

  /** A commit has ended. `clients` counts its transactions, and those that came meanwhile. */
  committed(clients: number, tookMs: number): void {
    this.#awaited = clients < CLIENTS_MIN || this.#toSkip > 0 ? 0 : AWAITED_PART * clients;
    this.#until = this.#env.clock.monotonic() + Math.min(WAIT_FACTOR * tookMs, WAIT_MS_MAX);
    this.#toSkip = Math.max(0, this.#toSkip - 1);
  }

  /** Undefined when the `queued` transactions are to be committed at once. */
  wait(queued: number): Promise<void> | undefined {
    const ms = Math.floor(this.#until - this.#env.clock.monotonic());
    this.#until = 0;
    if (queued >= this.#awaited || ms <= 0) return undefined;
    this.#waiting = createScope();
    return this.#env.timers?.sleep?.(ms, this.#waiting.signal).then(
      () => {
        if (++this.#vainWaits >= VAIN_WAITS_MAX) this.#toSkip = SKIPPED_COMMITS;
      },
      () => {
        this.#vainWaits = 0;
      },
    );
  }

  arrived(queued: number): void {
    if (queued < this.#awaited) return;
    void this.#waiting?.end();
    this.#waiting = undefined;
  }
}
