/** Writers come first: work over all the data rests in proportion to their load, and runs at full speed without them. */
import type { Env, Signal } from '../base/env.ts';
import { paceOf } from '../base/pace.ts';

/** From this many records a second on, the load counts as full. */
const FULL_LOAD_PER_SECOND = 500;
/** The speed under full load. `npm run bench -- snapshot` shows what it costs the writers. */
const BYTES_PER_MS = 1024;
/** Small data is done before a rest could help anybody. */
const FREE_BYTES = 1024 * 1024;
/** The load is measured over at least this time, which is longer than a slow sync of the disk. */
const WINDOW_MS = 250;
/** Shorter rests are added up. */
const REST_MS_MIN = 10;

/** To be awaited after each step, with the bytes of that step. Rejects when the signal is aborted. */
export type Throttle = (bytes: number) => Promise<void>;

export function throttleOf(
  env: Pick<Env, 'clock' | 'timers'>,
  ledger: { head(): { readonly index: number } },
  signal?: Signal,
): Throttle {
  const pace = paceOf(env);
  const look = () => ({ time: env.clock.monotonic(), index: ledger.head().index });
  let before = look();
  let load = 0;
  let done = 0;
  let owedMs = 0;
  return async (bytes) => {
    if (signal?.aborted) throw signal.reason;
    done += bytes;
    if (done <= FREE_BYTES) return;
    const now = look();
    if (now.time - before.time >= WINDOW_MS) {
      const perSecond = ((now.index - before.index) * 1000) / (now.time - before.time);
      load = Math.min(1, Math.max(0, perSecond) / FULL_LOAD_PER_SECOND);
      before = now;
    }
    owedMs += (load * bytes) / BYTES_PER_MS;
    if (owedMs < REST_MS_MIN) return pace();
    const restMs = owedMs;
    owedMs = 0;
    await env.timers.sleep(restMs, signal);
  };
}
