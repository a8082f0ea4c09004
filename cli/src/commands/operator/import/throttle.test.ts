import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Throttle } from './throttle.ts';

function throttled(rate = 0) {
  const pauses: number[] = [];
  const throttle = new Throttle(
    rate,
    async (ms) => void pauses.push(ms),
    () => undefined,
  );
  return { throttle, pauses };
}

test('a rate spaces the requests', async () => {
  const { throttle, pauses } = throttled(4);
  await Promise.all([throttle.acquire(), throttle.acquire()]);
  assert.deepEqual(pauses, [250, 250]);
});

test('requests that are refused together follow Retry-After once, and continue at half the rate', async () => {
  const { throttle, pauses } = throttled();
  for (let served = 0; served < 20; served++) throttle.served();
  const rounds = await Promise.all([throttle.acquire(), throttle.acquire()]);
  for (const round of rounds) assert.ok(throttle.refused(round, 300_000));
  await throttle.acquire();
  assert.deepEqual(pauses, [301_000, 100]);
});

test('without Retry-After a block of many minutes is outlasted, and an endless one is not', async () => {
  const { throttle, pauses } = throttled();
  while (throttle.refused(await throttle.acquire(), undefined));
  const minutes = pauses.reduce((sum, ms) => sum + ms) / 60_000;
  assert.equal(Math.round(minutes), 30);
  assert.equal(Math.max(...pauses), 16_000);
});
