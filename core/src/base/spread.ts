/**
 * Spreads a burst of work over the time until its deadline, unless a caller is waiting for it.
 *
 * A Raft commit passes through the main threads of two nodes several times. During a burst it waits for the event loop each time,
 * and on a small host for a CPU core. Unlike a `Throttle`, this takes nothing from the node's budget: the work has a deadline.
 */
import { type Pace, paceOf } from './pace.ts';
import { Wakeup } from './wakeup.ts';

const WORK_MS = 1;

/** Spreads one task at a time. */
export class Spread {
  #waiters = 0;
  #wakeup: Wakeup | undefined;

  /** Creates a `Pace` that pauses after each millisecond of work, while `hasTime` is true. */
  pace(env: Parameters<typeof paceOf>[0], pauseMs: number, hasTime: () => boolean): Pace {
    const { clock, timers } = env;
    const hurried = paceOf(env);
    const wakeup = new Wakeup({ sleep: (ms, signal) => timers?.sleep?.(ms, signal) ?? Promise.resolve() });
    let resumed = clock.monotonic();
    return async () => {
      if (this.#waiters > 0 || !hasTime()) return hurried();
      if (clock.monotonic() - resumed < WORK_MS) return;
      this.#wakeup = wakeup;
      await wakeup.until(() => this.#waiters > 0, pauseMs);
      resumed = clock.monotonic();
    };
  }

  /** Suspends the pauses until `result`, which may depend on the work, has settled. */
  hurry<T>(result: Promise<T>): Promise<T> {
    const settled = () => {
      this.#waiters -= 1;
    };
    this.#waiters += 1;
    this.#wakeup?.wake();
    result.then(settled, settled);
    return result;
  }
}
