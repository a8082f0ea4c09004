/** Keeps the token of a transit seal alive. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs, jittered } from '@holdfast/api/retry';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import { type TrackerEnv, trackerOf } from '@holdfast/core/base/jobs';
import { fieldOf } from '@holdfast/core/base/parsed';
import { reasonOf, type TransitConnection } from './connection.ts';

const PAUSE_MS_MIN = 250;
const PAUSE_MS_MAX = 3_600_000;
const RETRY_MS_MAX = 20_000;
/**
 * The errors for a root token, a batch token, or one with renewable=false. A DR secondary or a proxy returns 400 too, with other
 * messages.
 */
const NEVER_RENEWABLE = /not renewable|cannot be renewed|invalid lease ID/;

type Outcome =
  | { readonly kind: 'renewed'; readonly ttlMs: number }
  | { readonly kind: 'not-renewable'; readonly reason: string }
  | { readonly kind: 'failed'; readonly reason: string };

/** Renews at a third of the TTL, which leaves two thirds for an outage. Ends with `signal`, and never rejects. */
export async function renewToken(
  connection: TransitConnection,
  log: Log,
  signal: AbortSignal,
  env: TrackerEnv | undefined,
): Promise<void> {
  const track = env && trackerOf(env, 'renew the transit token', signal);
  const renew = () => renewOnce(connection, signal);
  let failures = 0;
  let lastTtlMs = Number.POSITIVE_INFINITY;
  let isCapped = false;
  while (!signal.aborted) {
    const outcome = await (track?.(renew) ?? renew()).catch(
      (error: unknown): Outcome => ({ kind: 'failed', reason: messageOf(error) }),
    );
    if (signal.aborted) return;
    if (outcome.kind === 'not-renewable') {
      log.write('info', 'the transit token is not renewable', { reason: outcome.reason });
      return;
    }
    let pauseMs: number;
    if (outcome.kind === 'failed') {
      if (failures === 0)
        log.write('warn', 'could not renew the transit token; retrying', { error: outcome.reason });
      pauseMs = Math.min(
        jittered(backoffMs(failures++, PAUSE_MS_MIN, RETRY_MS_MAX), Math.random()),
        lastTtlMs / 6,
      );
    } else {
      // TTLs are rounded to seconds.
      if (!isCapped && Number.isFinite(lastTtlMs) && outcome.ttlMs < lastTtlMs - 1000) {
        isCapped = true;
        log.write('warn', 'the transit token is reaching its maximum TTL; replace it with a periodic token', {
          expires_in_seconds: outcome.ttlMs / 1000,
        });
      }
      failures = 0;
      if (!isCapped) lastTtlMs = outcome.ttlMs;
      pauseMs = Math.min(outcome.ttlMs / 3, PAUSE_MS_MAX);
    }
    await sleep(Math.max(pauseMs, PAUSE_MS_MIN), undefined, { signal, ref: false }).catch(() => undefined);
  }
}

async function renewOnce(connection: TransitConnection, signal: AbortSignal): Promise<Outcome> {
  const reply = await connection.post('auth/token/renew-self', {}, signal, { isRetriedByCaller: true });
  if (reply.status === 400 && NEVER_RENEWABLE.test(reasonOf(reply)))
    return { kind: 'not-renewable', reason: reasonOf(reply) };
  const seconds = fieldOf(reply.json, 'auth', 'lease_duration');
  if (typeof seconds !== 'number') throw new Error(`status ${reply.status}: ${reasonOf(reply)}`);
  return seconds > 0
    ? { kind: 'renewed', ttlMs: seconds * 1000 }
    : { kind: 'not-renewable', reason: 'no TTL' };
}
