/** Responses to API requests that arrive before the storage is open. */
import { setTimeout as pause } from 'node:timers/promises';
import { utf8 } from '@holdfast/core/base/bytes';
import { Refusal } from '@holdfast/core/base/refusal';
import type { HttpResult } from '@holdfast/core/requests/kernel/answer';
import type { RequestTarget } from './path.ts';
import { API_PREFIX } from './read-request.ts';
import { refusalResult } from './write-response.ts';

export type Start = {
  /** Settles when startup has finished or failed. */
  readonly started: Promise<void>;
  readonly startMsMax?: number;
  /** Whether the start converts the storage of an earlier version, which can take minutes. */
  isConverting?(): boolean;
};

/**
 * How long an API request waits for a server that starts, ms. Scripts send the first one as soon as the port is open; the storage
 * is open some 100 ms later, and a probe should learn soon that it is not.
 */
const START_MS_MAX = 2000;
/** The shorter wait for `sys/health` during a conversion. A probe of Kubernetes gives up after a second. */
const PROBE_MS_MAX = 500;

/** Waits a limited time for startup. Returns the response to send if startup has not succeeded by then. */
export async function awaitStart(start: Start, { path, query }: RequestTarget): Promise<HttpResult> {
  const isHealth = path === `${API_PREFIX}sys/health`;
  const isProbe = isHealth && start.isConverting?.() === true;
  const waiting = new AbortController();
  const ms = start.startMsMax ?? (isProbe ? PROBE_MS_MAX : START_MS_MAX);
  await Promise.race([
    start.started,
    pause(ms, undefined, { signal: waiting.signal }).catch(() => undefined),
  ]);
  waiting.abort();
  // A liveness probe accepts a sealed node, and must not end a slow start.
  const [code = ''] = (isHealth && query['sealedcode']) || [];
  const status = /^[2-5]\d\d$/.test(code) ? Number(code) : 503;
  return isProbe ? sealedHealth(status) : { ...refusalResult(startingRefusal()), status };
}

export function startingRefusal(): Refusal {
  return new Refusal(503, 'server is starting, try again');
}

/** The `sys/health` response during a storage conversion, which reports the node as sealed. */
function sealedHealth(status: number): HttpResult {
  const health = {
    initialized: true,
    sealed: true,
    standby: true,
    storage_problem: 'the storage is being converted to a new format',
    storage_problem_code: 'converting',
  };
  return { status, headers: {}, body: utf8(`${JSON.stringify(health)}\n`) };
}
