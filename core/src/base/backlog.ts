/**
 * Paces the deletion of what has expired (docs/decisions/0129-expiry-backlog.md).
 *
 * Invariant: a backlog stays within the node's background budget, unless clients create new entries faster than that allows. Then
 * each 80 new entries pay for a batch of 100, so the backlog shrinks under any load.
 */
import { Throttle, TIME_SHARES } from './budget.ts';
import type { Env, Signal, Timers } from './env.ts';
import { Wakeup } from './wakeup.ts';

const ARRIVALS_PER_BATCH = 80;
/** With many clients, hundreds of entries arrive during one commit, so a step runs several batches concurrently. */
const BATCHES_MAX = 16;

/** Counts the new entries that an expiry job will have to delete. */
export class Arrivals {
  readonly wakeup: Wakeup;
  #count = 0;

  constructor(timers: Timers) {
    this.wakeup = new Wakeup(timers);
  }

  get count(): number {
    return this.#count;
  }

  add(count: number): void {
    this.#count += count;
    if (count > 0) this.wakeup.wake();
  }
}

/** The throttle of one job. Each of its batches handles at least 100 entries. */
export class Backlog {
  readonly #env: Pick<Env, 'clock'>;
  readonly #arrivals: Arrivals;
  readonly #throttle: Throttle;
  /** The arrivals that batches have used up. Undefined while there is no backlog, so credit does not accumulate. */
  #spent: number | undefined;

  constructor(env: Pick<Env, 'budget' | 'clock' | 'timers'>, arrivals: Arrivals, signal: Signal) {
    this.#env = env;
    this.#arrivals = arrivals;
    this.#throttle = new Throttle(env, TIME_SHARES.backlog, signal);
  }

  /** Runs `step`. If it leaves work, this also waits until the next step may begin. Rejects when the signal is aborted. */
  async step<T>(step: (batches: number) => Promise<T>, leavesWork: (result: T) => boolean): Promise<T> {
    const arrivals = this.#arrivals;
    const credit = Math.min(
      arrivals.count - (this.#spent ?? arrivals.count),
      BATCHES_MAX * ARRIVALS_PER_BATCH,
    );
    const batches = Math.max(1, Math.floor(credit / ARRIVALS_PER_BATCH));
    const spent = arrivals.count - Math.max(0, credit - batches * ARRIVALS_PER_BATCH);
    this.#spent = undefined;
    const begun = this.#env.clock.monotonic();
    const result = await step(batches);
    if (!leavesWork(result)) return result;
    this.#spent = spent;
    await this.#throttle.pause(this.#env.clock.monotonic() - begun, (ms, signal) =>
      arrivals.wakeup.until(() => arrivals.count - spent >= ARRIVALS_PER_BATCH, ms, signal),
    );
    return result;
  }
}
