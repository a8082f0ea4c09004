/** Retries of the HTTP requests that the server makes for itself. Core retries the requests of mounts, and the AWS SDK its own. */
import { backoffMs, isTransientStatus, jittered, retryAfterMs } from '@holdfast/api/retry';
import type { Signal } from '@holdfast/core/base/env';
import { Outage, Unreachable } from '@holdfast/core/base/outage';
import type { HttpReply } from '@holdfast/core/base/outside';
import { Fault } from '@holdfast/core/base/refusal';
import { orAborted } from '@holdfast/core/base/scope';
import { DialError, isTransientNetworkError } from './dial.ts';

const RETRIES_MAX = 3;
/** The first backoff, which then doubles. A service that asks to be retried gets about 3 s in all, as from Vault's client. */
export const FIRST_PAUSE_MS = 400;
/** A new connection often reaches another server at once, and a service that is down should be reported soon. */
const FIRST_REDIAL_MS = 50;
/** After this long, no retry begins except the first, so that the last failure is known before the deadline of a call to a seal. */
const LAST_BEGIN_MS = 11_000;

/** Retries transient failures, and returns the first other outcome or else the last. `attempt` must be safe to repeat. */
export async function withRetries<Reply extends Pick<HttpReply, 'status' | 'headers'>>(
  attempt: () => Promise<Reply>,
  signal: Signal = new AbortController().signal,
): Promise<Reply> {
  const lastBegin = performance.now() + LAST_BEGIN_MS;
  for (let retry = 0; ; retry++) {
    const outcome = attempt();
    const leastMs = await outcome.then(
      ({ status, headers }) =>
        isTransientStatus(status)
          ? Math.max(backoffMs(retry, FIRST_PAUSE_MS), retryAfterMs(headers['retry-after'], Date.now()) ?? 0)
          : undefined,
      (error: unknown) => (isTransientNetworkError(error) ? backoffMs(retry, FIRST_REDIAL_MS) : undefined),
    );
    const leftMs = retry === 0 ? LAST_BEGIN_MS : lastBegin - performance.now();
    if (leastMs === undefined || leastMs > leftMs || retry === RETRIES_MAX) return outcome;
    const pause = Promise.withResolvers<void>();
    const timer = setTimeout(pause.resolve, Math.min(jittered(leastMs, Math.random()), leftMs));
    await orAborted(pause.promise, signal).catch(() => clearTimeout(timer));
    if (signal.aborted) return outcome;
  }
}

/** Converts a connection error to the kind of Fault from which core chooses a status. */
export function connectionFault(message: string, cause: unknown): Fault {
  if (!isTransientNetworkError(cause)) return new Fault(message, cause);
  return cause instanceof DialError ? new Unreachable(message, cause) : new Outage(message, cause);
}
