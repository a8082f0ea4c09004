/** AWS and replicated directories are eventually consistent: for a while they may report that a new object does not exist. */
import type { Env } from '../../base/env.ts';
import { type RetryContext, withRetries } from '../../base/outage.ts';
import { hasElapsed } from '../../base/steady-clock.ts';

/**
 * The longest lag that is allowed for. It is shorter than the time after which a lease whose revocation keeps failing is listed
 * as irrevocable.
 */
const LAG_MS_MAX = 180_000;
/** These retries take 8 to 12 s in total. */
const RETRIES_MAX = 5;

/** Whether "not found" may be wrong for something that was created at `time`, ms since 1970. */
export function mayLag({ clock }: Pick<Env, 'clock'>, time = 0): boolean {
  return !hasElapsed(time, LAG_MS_MAX, clock.now());
}

/** Retries `attempt` for as long as a request can wait for the external system to catch up. */
export function despiteLag<T>(
  waiter: RetryContext,
  isLag: (failure: unknown) => boolean,
  attempt: () => Promise<T>,
): Promise<T> {
  return withRetries(waiter, RETRIES_MAX, isLag, attempt);
}
