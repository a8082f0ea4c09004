import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../base/scope.ts';
import { testEnv } from '../../base/testing/env.ts';
import { type RetryDecision, reconnect } from './reconnect.ts';

test('the backoff is reset by an attempt that lasted, and not by an orderly end', async () => {
  const env = testEnv();
  const pauses: number[] = [];
  let ended = env.clock.monotonic();
  const attempt = async (): Promise<RetryDecision> => {
    const count = pauses.push(env.clock.monotonic() - ended);
    if (count === 4) await env.timers.sleep(2000);
    ended = env.clock.monotonic();
    if (count === 4) throw new Error('cut');
    return count < 5 ? 'back-off' : 'stop';
  };
  void reconnect(env, { attempt, failed: () => 'back-off' }, createScope().signal);
  await env.clock.advance(10_000);
  assert.deepEqual(pauses, [0, 100, 200, 400, 100]);
});
