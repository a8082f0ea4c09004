/** Writers come first: work over all the data rests in proportion to their load, and runs at full speed without them. */
import type { Env, Signal } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';

/** From this many records a second on, the load counts as full. */
const FULL_LOAD_PER_SECOND = 500;
/** Under full load the work gets a twelfth of the time. `npm run bench -- snapshot` shows what that costs. */
const REST_PER_WORK = 11;
/** The load is measured over at least this time, which is longer than a slow sync of the disk. */
const WINDOW_MS = 100;
/** Shorter rests are added up. */
const REST_MS_MIN = 10;
/** A step that took long by accident must not let the log run away. */
const REST_MS_MAX = 1000;

/** To be awaited after each step, with the time that it cost. Rejects when the signal is aborted. */
export type Throttle = (workMs: number) => Promise<void>;

/** The first `urgentMs` of the work take no rest. */
export function throttleOf(
  env: Pick<Env, 'clock' | 'timers'>,
  ledger: { head(): { readonly index: number } },
  signal?: Signal,
  urgentMs = 0,
): Throttle {
  const pace = paceOf(env);
  const look = () => ({ time: env.clock.monotonic(), index: ledger.head().index });
  let before = look();
  let load = 0;
  let owedMs = 0;
  let workedMs = 0;
  let stepBegun = before.time;
  return async (workMs) => {
    if (signal?.aborted) throw signal.reason;
    const now = look();
    if (now.time - before.time >= WINDOW_MS) {
      const perSecond = ((now.index - before.index) * 1000) / (now.time - before.time);
      load = Math.min(1, Math.max(0, perSecond) / FULL_LOAD_PER_SECOND);
      before = now;
    }
    workedMs += workMs;
    // What the step spent waiting for its turns was a rest already.
    const waitedMs = Math.max(0, now.time - stepBegun - workMs);
    if (workedMs > urgentMs) owedMs = Math.max(0, owedMs + load * workMs * REST_PER_WORK - waitedMs);
    if (owedMs < REST_MS_MIN) await pace();
    else {
      const restMs = Math.min(owedMs, REST_MS_MAX);
      owedMs = 0;
      await env.timers.sleep(restMs, signal);
    }
    stepBegun = env.clock.monotonic();
  };
}
