/** Waits for servers outside of this cluster, each for its own time at most. */

import { isTransientStatus, retryAfterMs } from '@holdfast/api/retry';
import { isObject } from '@holdfast/api/values';
import type { Signal } from '../../../base/env.ts';
import { JSON_BODY_LIMITS, type JsonLimits, parseJsonBody } from '../../../base/json.ts';
import { Outage, retryDelayMs, statusFault, Unreachable } from '../../../base/outage.ts';
import { type HttpReply, type OutboundRequest, redactedUrl } from '../../../base/outside.ts';
import { Fault, Refusal } from '../../../base/refusal.ts';
import { createScope, orAborted } from '../../../base/scope.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';

/** Longest wait for one answer with its retries, ms: below what a whole login has. */
export const ANSWER_MS_MAX = 25_000;
/** They take 4 to 6 s. */
const RETRIES_MAX = 4;

export type Asking = Pick<ExternalContext, 'instance' | 'env' | 'outside' | 'signal'>;

type Attempt = (signal: Signal) => Promise<HttpReply>;

/**
 * The answer to a question that may be repeated; after the last retry it may still have a passing status. Throws Fault with a
 * reason that may be shown, also when it takes longer than `ms`.
 */
export function answerOf(
  external: Asking,
  question: OutboundRequest,
  ms = ANSWER_MS_MAX,
  mayPass = ({ status }: HttpReply): boolean => isTransientStatus(status),
): Promise<HttpReply> {
  const attempt: Attempt = (signal) => asked(external, { ...question, isRepeatable: true }, signal);
  return despiteStatus(external, ms, mayPass, (signal) =>
    attempt(signal).catch((failure: unknown) =>
      failure instanceof Unreachable ? attempt(signal) : Promise.reject(failure),
    ),
  );
}

/** The same for a question that works only once. It is repeated only when the server has turned it away. */
export function answerOfSingleUse(external: Asking, question: OutboundRequest): Promise<HttpReply> {
  return despiteStatus(
    external,
    ANSWER_MS_MAX,
    ({ status }) => status === 429 || status === 503,
    (signal) => asked(external, question, signal),
  );
}

/** One attempt at a question that may be repeated, for callers whose retries are a setting. */
export function answerOnce(
  external: Asking,
  question: OutboundRequest,
  ms = ANSWER_MS_MAX,
): Promise<HttpReply> {
  return within(external, ms, (signal) => asked(external, { ...question, isRepeatable: true }, signal));
}

function despiteStatus(
  external: Asking,
  ms: number,
  isRetried: (reply: HttpReply) => boolean,
  attempt: Attempt,
): Promise<HttpReply> {
  const { clock, timers } = external.env;
  const end = clock.monotonic() + ms;
  return within(external, ms, async (signal) => {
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

async function within(external: Asking, ms: number, work: Attempt): Promise<HttpReply> {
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

async function asked({ outside }: Asking, question: OutboundRequest, signal: Signal): Promise<HttpReply> {
  const { caPem, ...others } = question;
  const reply = outside.http({ ...others, ...(caPem && { caPem }) }, signal).catch((failure: unknown) => {
    const isFinal = failure instanceof Refusal || (failure instanceof Fault && !(failure instanceof Outage));
    throw isFinal ? failure : new Unreachable(failure instanceof Error ? failure.message : 'no response');
  });
  return orAborted(reply, signal);
}

/** The JSON document of an answer. Throws Fault when it is none. */
export function documentOf(reply: HttpReply, limits: JsonLimits = JSON_BODY_LIMITS): unknown {
  try {
    return parseJsonBody(reply.body, limits);
  } catch (failure) {
    if (failure instanceof Refusal) throw new Fault('the response is not a JSON document');
    throw failure;
  }
}

/** Undefined when it is no JSON: a gateway refuses with a page of its own. */
export function documentIfAny(reply: HttpReply, limits?: JsonLimits): unknown {
  try {
    return documentOf(reply, limits);
  } catch (failure) {
    if (failure instanceof Fault) return undefined;
    throw failure;
  }
}

/** The members of a JSON object; none of anything else. */
export function membersOf(value: unknown): Readonly<Record<string, unknown>> {
  return isObject(value) ? { ...value } : {};
}

/** The document at an address. Throws Fault with why there is none. */
export async function documentAt(
  external: Asking,
  url: string,
  caPem: string,
  ms?: number,
): Promise<unknown> {
  const reply = await answerOf(external, { method: 'GET', url, caPem }, ms);
  if (reply.status !== 200)
    throw statusFault(reply.status, `status ${reply.status} from ${redactedUrl(url)}`);
  return documentOf(reply);
}

/** Why something failed, for people; undefined for what is no failure of the world outside. */
export function reasonOf(failure: unknown): string | undefined {
  return failure instanceof Fault ? failure.message : undefined;
}
