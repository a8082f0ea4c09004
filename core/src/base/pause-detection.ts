/** Detects that this process was paused or starved of CPU. Such time must not count as the timeout of a disk or a peer. */
import type { Env, Signal } from './env.ts';

/** A timer that fires this late indicates a pause of the process, ms. */
export const PAUSE_MS = 500;

/** Sleeps for `ms`, and returns whether this process woke on time. */
export async function wakesOnTime(
  env: Pick<Env, 'clock' | 'timers'>,
  ms: number,
  signal: Signal,
): Promise<boolean> {
  const begun = env.clock.monotonic();
  await env.timers.sleep(ms, signal);
  return env.clock.monotonic() - begun <= ms + PAUSE_MS;
}
