import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import { Stalls, type Wait } from './stalls.ts';

/** Three seconds after a burst of requests, none of which has a response. */
async function afterBurst(length: number, wait: Wait) {
  const env = testEnv();
  const stalls = new Stalls(env);
  const enter = () => stalls.enter('path', 'mount/', wait);
  const waiting = Array.from({ length }, () => enter() ?? assert.fail('a burst is admitted'));
  await env.clock.advance(3000);
  return { waiting, admittedOfTen: () => Array.from({ length: 10 }, enter).filter(Boolean).length };
}

test('a stalled path with many calls admits only a probe, until the first response', async () => {
  const { waiting, admittedOfTen } = await afterBurst(500, 'call');
  assert.equal(admittedOfTen(), 1);
  await waiting[0]?.watch(Promise.resolve());
  assert.equal(admittedOfTen(), 10);
});

test('nothing is refused for a few slow calls, or where requests wait for shared work', async () => {
  assert.equal((await afterBurst(50, 'call')).admittedOfTen(), 10);
  assert.equal((await afterBurst(500, 'work')).admittedOfTen(), 10);
});
