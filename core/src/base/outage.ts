/** Transient failures of external services. They say nothing about the request, so none becomes a 4xx or is cached. */
import { backoffMs, isTransientStatus, jittered } from '@holdfast/api/retry';
import type { Env, Signal } from './env.ts';
import { Fault } from './refusal.ts';

export type RetryContext = { readonly env: Pick<Env, 'entropy' | 'timers'>; readonly signal: Signal };

/** An external service is throttling, failing or not responding. */
export class Outage extends Fault {}

/** The service could not be reached. For an address that was just entered, that is more likely a typo. */
export class Unreachable extends Outage {}

/** The HTTP status for an outage. Vault's clients retry it, and load balancers would take 502 or 503 for a failure of this node. */
export const OUTAGE_STATUS = 500;

const PAUSE_MS_FIRST = 250;

/** Creates the error for an unexpected HTTP status: an Outage if the status is transient. */
export function statusFault(status: number, message: string): Fault {
  return isTransientStatus(status) ? new Outage(message) : new Fault(message);
}

/** The HTTP status for a request that ended with `failure`: `OUTAGE_STATUS` for an Outage, otherwise `final`. */
export function statusForFailure(failure: unknown, final = 400): number {
  return failure instanceof Outage ? OUTAGE_STATUS : final;
}

/** Like `statusForFailure`, for a write that checks an address it was given: an unreachable address is the client's error. */
export function statusForFailedCheck(failure: unknown): number {
  return failure instanceof Unreachable ? 400 : statusForFailure(failure);
}

/** The jittered backoff before a retry. It doubles with `retry`, which counts from 0. */
export function retryDelayMs({ env }: RetryContext, retry: number, firstMs = PAUSE_MS_FIRST): number {
  return jittered(backoffMs(retry, firstMs), (env.entropy.bytes(1)[0] ?? 0) / 256);
}

/** Runs `attempt`, and retries it with backoff up to `retriesMax` times while its failure is transient. */
export async function withRetries<T>(
  context: RetryContext,
  retriesMax: number,
  isTransient: (failure: unknown) => boolean,
  attempt: () => Promise<T>,
): Promise<T> {
  for (let retry = 0; ; retry++) {
    try {
      return await attempt();
    } catch (failure) {
      if (retry >= retriesMax || !isTransient(failure)) throw failure;
    }
    await context.env.timers.sleep(retryDelayMs(context, retry), context.signal);
  }
}
