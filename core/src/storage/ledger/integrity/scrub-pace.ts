/** How fast a scrub reads the stored data, and when the next one is due. */
import type { Env, Signal } from '../../../base/env.ts';
import type { CheckStep } from '../ledger.ts';

/** After a node starts or becomes active: nobody has checked its disk meanwhile. */
export const FIRST_SCRUB_MS = 10_000;
/** The pause after a scrub is a multiple of the time that it worked, within these bounds. */
const PAUSE_PER_WORK = 1000;
const PAUSE_MS_MIN: number = 5 * 60 * 1000;
export const PAUSE_MS_MAX: number = 24 * 60 * 60 * 1000;
/** After working this long it sleeps: 19 times as long, or only as long if somebody waits for the result. */
const WORK_MS = 20;
const SLEEP_PER_WORK = { routine: 19, awaited: 1 } as const;
export const SLEEP_MS_MAX = 1000;
/** With more entries than this it sleeps first, so that a new secondary connects and catches up before. */
const SMALL_ENTRIES_MAX = 2000;
const FIRST_SLEEP_MS = 500;
export const PROGRESS_LOG_MS = 60_000;

export type ScrubPace = { readonly step: CheckStep; pauseMs(atLeastMs?: number): number };

/** For one scrub. */
export function scrubPace(
  { clock, timers, log }: Pick<Env, 'clock' | 'timers' | 'log'>,
  isAwaited: () => boolean,
  signal: Signal,
): ScrubPace {
  let woken: number | undefined;
  let logged = clock.monotonic();
  let workedMs = 0;
  return {
    async step(checked, total) {
      if (signal.aborted) throw signal.reason;
      const now = clock.monotonic();
      if (woken !== undefined && now - woken < WORK_MS) return;
      if (now - logged >= PROGRESS_LOG_MS) {
        logged = now;
        log.write('info', 'scrubbing the stored data', { checked, total });
      }
      if (woken !== undefined) {
        workedMs += now - woken;
        const factor = SLEEP_PER_WORK[isAwaited() ? 'awaited' : 'routine'];
        await timers.sleep(Math.min(SLEEP_MS_MAX, factor * (now - woken)), signal);
      } else if (total > SMALL_ENTRIES_MAX) await timers.sleep(FIRST_SLEEP_MS, signal);
      woken = clock.monotonic();
    },
    pauseMs: (atLeastMs = PAUSE_MS_MIN) =>
      Math.min(PAUSE_MS_MAX, Math.max(atLeastMs, PAUSE_PER_WORK * workedMs)),
  };
}
