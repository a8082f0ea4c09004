/** Time in which this process was paused or starved says nothing about a disk or a peer. */
import type { Env, Signal } from './env.ts';

/** A timer that fires so much later was missed by this process, ms. */
export const PAUSE_MS = 500;

/** Sleeps, and resolves with whether this process woke in time. */
export async function wakesOnTime(
  env: Pick<Env, 'clock' | 'timers'>,
  ms: number,
  signal: Signal,
): Promise<boolean> {
  const begun = env.clock.monotonic();
  await env.timers.sleep(ms, signal);
  return env.clock.monotonic() - begun <= ms + PAUSE_MS;
}
