/** Failures of other services that may pass. They say nothing about the request, so none becomes a 4xx or is cached. */
import { backoffMs, isPassingStatus, jittered } from '@holdfast/api/retry';
import type { Env, Signal } from './env.ts';
import { Fault } from './refusal.ts';

export type RetryContext = { readonly env: Pick<Env, 'entropy' | 'timers'>; readonly signal: Signal };

/** The service throttles, fails or is silent. */
export class Outage extends Fault {}

/** No connection served the call. For an address that was just entered, that is more likely a typo. */
export class Unreachable extends Outage {}

/** Vault's clients retry it. Load balancers would take 502 or 503 for a failure of this node. */
export const OUTAGE_STATUS = 500;

const PAUSE_MS_FIRST = 250;

/** For an unexpected HTTP status. */
export function statusFault(status: number, message: string): Fault {
  return isPassingStatus(status) ? new Outage(message) : new Fault(message);
}

/** The status of a request that `failure` has ended. */
export function statusForFailure(failure: unknown, final = 400): number {
  return failure instanceof Outage ? OUTAGE_STATUS : final;
}

/** The same for a write that checks the address that it was given. */
export function statusForFailedCheck(failure: unknown): number {
  return failure instanceof Unreachable ? 400 : statusForFailure(failure);
}

/** Doubles with each retry, which counts from 0. */
export function retryDelayMs({ env }: RetryContext, retry: number, firstMs = PAUSE_MS_FIRST): number {
  return jittered(backoffMs(retry, firstMs), (env.entropy.bytes(1)[0] ?? 0) / 256);
}

export async function withRetries<T>(
  waiter: RetryContext,
  retriesMax: number,
  mayPass: (failure: unknown) => boolean,
  attempt: () => Promise<T>,
): Promise<T> {
  for (let retry = 0; ; retry++) {
    try {
      return await attempt();
    } catch (failure) {
      if (retry >= retriesMax || !mayPass(failure)) throw failure;
    }
    await waiter.env.timers.sleep(retryDelayMs(waiter, retry), waiter.signal);
  }
}
