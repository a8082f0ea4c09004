/** The loop in which a secondary tries to reach its primary. One attempt runs at a time. */

import { backoffMs } from '@holdfast/api/retry';
import type { Env, Signal } from '../../base/env.ts';
import { RECONNECT_MS_MAX, RECONNECT_MS_MIN } from '../../base/limits.ts';

/** What to do after an attempt. */
export type RetryDecision = 'stop' | 'back-off' | { readonly pauseMs: number };

export type Attempts = {
  attempt(signal: Signal): Promise<RetryDecision>;
  /** Handles a failed attempt. If this throws, the loop ends. */
  failed(error: unknown): RetryDecision | Promise<RetryDecision>;
};

/**
 * Resolves on `stop`, or when `signal` is aborted. Only an attempt that lasted resets the backoff, however it ended: a primary
 * that accepts each connection and drops it is not dialled ten times a second.
 */
export async function reconnect({ clock, timers }: Env, attempts: Attempts, signal: Signal): Promise<void> {
  const failed = async (error: unknown): Promise<RetryDecision> =>
    signal.aborted ? 'stop' : attempts.failed(error);
  for (let retry = 0; !signal.aborted; retry++) {
    const started = clock.monotonic();
    const next = await attempts.attempt(signal).catch(failed);
    if (next === 'stop') return;
    if (clock.monotonic() - started > RECONNECT_MS_MAX) retry = 0;
    const waitMs = backoffMs(retry, RECONNECT_MS_MIN, RECONNECT_MS_MAX);
    await timers.sleep(next === 'back-off' ? waitMs : next.pauseMs, signal).catch(() => undefined);
  }
}
