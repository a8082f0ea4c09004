/** How fast a scrub reads the stored data, and when the next one is due. */

import { intervalAfter, Throttle, TIME_SHARES } from '../../../base/budget.ts';
import type { Env, Signal } from '../../../base/env.ts';
import type { CheckStep } from '../ledger.ts';

/** Delay of the first scrub after a node starts or becomes active. Its disk has not been checked meanwhile. */
export const FIRST_SCRUB_MS = 10_000;
/** Scrubs take this share of a node's time in the long run. The pause between two stays within these bounds. */
const LONG_RUN_SHARE = 1 / 1000;
const PAUSE_MS_MIN: number = 5 * 60 * 1000;
export const PAUSE_MS_MAX: number = 24 * 60 * 60 * 1000;
/** The length of a step. Each commit that falls into one is slower. */
const WORK_MS = 2;
/**
 * The length of a step while somebody waits for the result. The scrub then has a guaranteed share of the node's time, which short
 * steps would not reach: on a busy node each waits for a turn of the event loop.
 */
const AWAITED_WORK_MS = 20;
export const SLEEP_MS_MAX = 1000;
/** With more entries than this, a scrub sleeps first, so that a new secondary can connect and catch up. */
const SMALL_ENTRIES_MAX = 2000;
const FIRST_SLEEP_MS = 500;
export const PROGRESS_LOG_MS = 60_000;

export type ScrubPace = { readonly step: CheckStep; pauseMs(atLeastMs?: number): number };

/**
 * Creates the throttle for one scrub. It runs faster while `isAwaited` says that somebody is waiting for the result. `pauseMs`
 * returns the time until the next scrub.
 */
export function scrubPace(
  env: Pick<Env, 'budget' | 'clock' | 'timers' | 'log'>,
  isAwaited: () => boolean,
  signal: Signal,
): ScrubPace {
  const { clock, timers, log } = env;
  const throttle = new Throttle(env, TIME_SHARES.scrub, signal);
  let woken: number | undefined;
  let logged = clock.monotonic();
  let workedMs = 0;
  return {
    async step(checked, total) {
      if (signal.aborted) throw signal.reason;
      const now = clock.monotonic();
      if (woken !== undefined && now - woken < (throttle.share.isGuaranteed ? AWAITED_WORK_MS : WORK_MS))
        return;
      if (now - logged >= PROGRESS_LOG_MS) {
        logged = now;
        log.write('info', 'scrubbing the stored data', { checked, total });
      }
      if (woken !== undefined) {
        workedMs += now - woken;
        throttle.share = isAwaited() ? TIME_SHARES.awaitedScrub : TIME_SHARES.scrub;
        await throttle.pause(now - woken);
      } else if (total > SMALL_ENTRIES_MAX) await timers.sleep(FIRST_SLEEP_MS, signal);
      woken = clock.monotonic();
    },
    pauseMs: (atLeastMs = PAUSE_MS_MIN) => intervalAfter(workedMs, LONG_RUN_SHARE, atLeastMs, PAUSE_MS_MAX),
  };
}
