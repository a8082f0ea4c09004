/** HTTP requests to external servers, with a timeout and retries. */

import { isTransientStatus, retryAfterMs } from '@holdfast/api/retry';
import type { Signal } from '../../../base/env.ts';
import { JSON_BODY_LIMITS, type JsonLimits, parseJsonBody } from '../../../base/json.ts';
import { Outage, retryDelayMs, statusFault, Unreachable } from '../../../base/outage.ts';
import { type HttpReply, type OutboundRequest, redactedUrl } from '../../../base/outside.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';

/** The timeout for one request with its retries, ms. It is below that of a whole login. */
export const FETCH_MS_MAX = 25_000;
/** These retries take 4 to 6 s in total. */
const RETRIES_MAX = 4;

/** The part of the external context that an outbound request needs. */
export type FetchContext = Pick<ExternalContext, 'instance' | 'env' | 'outside' | 'signal'>;

type Attempt = (signal: Signal) => Promise<HttpReply>;

/**
 * Sends an idempotent request, with retries. The last response may still have a transient error status. Throws Fault with a
 * reason that may be shown, also if it takes longer than `ms`.
 */
export function fetchWithRetries(
  external: FetchContext,
  request: OutboundRequest,
  ms = FETCH_MS_MAX,
  isTransient = ({ status }: HttpReply): boolean => isTransientStatus(status),
): Promise<HttpReply> {
  const attempt: Attempt = (signal) => sendRequest(external, { ...request, isRepeatable: true }, signal);
  return retryOnStatus(external, ms, isTransient, (signal) =>
    attempt(signal).catch((failure: unknown) =>
      failure instanceof Unreachable ? attempt(signal) : Promise.reject(failure),
    ),
  );
}

/** Like `fetchWithRetries`, for a request that works only once. It is retried only if the server turned it away. */
export function fetchSingleUse(external: FetchContext, request: OutboundRequest): Promise<HttpReply> {
  return retryOnStatus(
    external,
    FETCH_MS_MAX,
    ({ status }) => status === 429 || status === 503,
    (signal) => sendRequest(external, request, signal),
  );
}

/** Sends an idempotent request once, for callers with configurable retries. */
export function fetchOnce(
  external: FetchContext,
  request: OutboundRequest,
  ms = FETCH_MS_MAX,
): Promise<HttpReply> {
  return withTimeout(external, ms, (signal) =>
    sendRequest(external, { ...request, isRepeatable: true }, signal),
  );
}

/** Repeats `attempt` with backoff while `isRetried` accepts its response, within `ms` in total. */
function retryOnStatus(
  external: FetchContext,
  ms: number,
  isRetried: (reply: HttpReply) => boolean,
  attempt: Attempt,
): Promise<HttpReply> {
  const { clock, timers } = external.env;
  const end = clock.monotonic() + ms;
  return withTimeout(external, ms, async (signal) => {
    for (let retry = 0; ; retry++) {
      const reply = await attempt(signal);
      if (retry === RETRIES_MAX || !isRetried(reply)) return reply;
      const waitMs = Math.max(
        retryDelayMs(external, retry),
        retryAfterMs(reply.headers['retry-after'], clock.now()) ?? 0,
      );
      if (clock.monotonic() + waitMs >= end) return reply;
      await timers.sleep(waitMs, signal);
    }
  });
}

async function withTimeout(external: FetchContext, ms: number, work: Attempt): Promise<HttpReply> {
  const scope = createScope(external.signal);
  const never = new Promise<never>(() => undefined);
  const late = external.env.timers.sleep(ms, scope.signal).then(
    () => {
      throw new Outage(`no response within ${ms / 1000} s`);
    },
    () => never,
  );
  try {
    return await Promise.race([work(scope.signal), late]);
  } finally {
    await scope.end();
  }
}

async function sendRequest(
  { outside }: FetchContext,
  request: OutboundRequest,
  signal: Signal,
): Promise<HttpReply> {
  const { caPem, ...others } = request;
  const reply = outside.http({ ...others, ...(caPem && { caPem }) }, signal).catch((failure: unknown) => {
    const isFinal = failure instanceof Refusal || (failure instanceof Fault && !(failure instanceof Outage));
    throw isFinal ? failure : new Unreachable(failure instanceof Error ? failure.message : 'no response');
  });
  return orAborted(reply, signal);
}

/** Parses a response as JSON. Throws Fault if it is not JSON. */
export function documentOf(reply: HttpReply, limits: JsonLimits = JSON_BODY_LIMITS): unknown {
  try {
    return parseJsonBody(reply.body, limits);
  } catch (failure) {
    if (failure instanceof Refusal) throw new Fault('the response is not a JSON document');
    throw failure;
  }
}

/** Parses a response as JSON, or returns undefined: a gateway may send its own error page. */
export function documentIfAny(reply: HttpReply, limits?: JsonLimits): unknown {
  try {
    return documentOf(reply, limits);
  } catch (failure) {
    if (failure instanceof Fault) return undefined;
    throw failure;
  }
}

/** Fetches the JSON document at a URL. Throws Fault with the reason on failure. */
export async function documentAt(
  external: FetchContext,
  url: string,
  caPem: string,
  ms?: number,
): Promise<unknown> {
  const reply = await fetchWithRetries(external, { method: 'GET', url, caPem }, ms);
  if (reply.status !== 200)
    throw statusFault(reply.status, `status ${reply.status} from ${redactedUrl(url)}`);
  return documentOf(reply);
}

/** Returns a readable reason for a failure of an external service, and undefined for any other error. */
export function reasonOf(failure: unknown): string | undefined {
  return failure instanceof Fault ? failure.message : undefined;
}
