/**
 * Delays a group commit until the clients of the previous one have sent their next writes, like PostgreSQL's `commit_delay`. On
 * Raft a commit costs the cluster as much as several transactions do. Without the delay, busy clients split into small groups
 * that alternate: one is committed while the others send their next requests.
 */
import { createScope, type Scope } from '../../../base/scope.ts';
import type { LedgerEnv } from '../env.ts';

/** Fewer clients are limited by latency, not by CPU time. */
const CLIENTS_MIN = 8;
/** The fraction of the clients to wait for, which leaves out the slowest. */
const AWAITED_PART = 0.9;
/** The longest wait: as a multiple of the last commit's duration, and in ms. */
const WAIT_FACTOR = 2;
const WAIT_MS_MAX = 40;
/**
 * Clients that write at their own pace do not return in time. After this many timeouts in a row, the next SKIPPED_COMMITS commits
 * do not wait.
 */
const TIMEOUTS_MAX = 2;
const SKIPPED_COMMITS = 32;

export class CommitDelay {
  readonly #env: Pick<LedgerEnv, 'clock' | 'timers'>;
  #awaited = 0;
  /** Monotonic ms. */
  #until = 0;
  #waiting: Scope | undefined;
  #timeouts = 0;
  #toSkip = 0;

  constructor(env: Pick<LedgerEnv, 'clock' | 'timers'>) {
    this.#env = env;
  }

  /** Records a finished commit. `clients` counts its transactions, and those that arrived during it. */
  committed(clients: number, tookMs: number): void {
    this.#awaited = clients < CLIENTS_MIN || this.#toSkip > 0 ? 0 : AWAITED_PART * clients;
    this.#until = this.#env.clock.monotonic() + Math.min(WAIT_FACTOR * tookMs, WAIT_MS_MAX);
    this.#toSkip = Math.max(0, this.#toSkip - 1);
  }

  /** Waits for more transactions. Returns undefined if the `queued` ones should be committed at once. */
  wait(queued: number): Promise<void> | undefined {
    const ms = Math.floor(this.#until - this.#env.clock.monotonic());
    this.#until = 0;
    if (queued >= this.#awaited || ms <= 0) return undefined;
    this.#waiting = createScope();
    return this.#env.timers?.sleep?.(ms, this.#waiting.signal).then(
      () => {
        if (++this.#timeouts >= TIMEOUTS_MAX) this.#toSkip = SKIPPED_COMMITS;
      },
      () => {
        this.#timeouts = 0;
      },
    );
  }

  arrived(queued: number): void {
    if (queued < this.#awaited) return;
    void this.#waiting?.end();
    this.#waiting = undefined;
  }
}
