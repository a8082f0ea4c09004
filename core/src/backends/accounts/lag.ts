/** AWS and replicated directories are eventually consistent: for a while they may deny that something new exists. */
import type { Env } from '../../base/env.ts';
import { type RetryContext, withRetries } from '../../base/outage.ts';
import { hasElapsed } from '../../base/steady-clock.ts';

/** It ends before a lease whose revocation keeps failing is listed as irrevocable. */
const LAG_MS_MAX = 180_000;
/** They take 8 to 12 s. */
const RETRIES_MAX = 5;

/** Whether "not found" may be wrong for something that was created at `time`, ms since 1970. */
export function mayLag({ clock }: Pick<Env, 'clock'>, time = 0): boolean {
  return !hasElapsed(time, LAG_MS_MAX, clock.now());
}

/** Repeats `attempt` for as long as a request can wait for the other system to catch up. */
export function despiteLag<T>(
  waiter: RetryContext,
  isLag: (failure: unknown) => boolean,
  attempt: () => Promise<T>,
): Promise<T> {
  return withRetries(waiter, RETRIES_MAX, isLag, attempt);
}
