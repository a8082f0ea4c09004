/** Tests what does not count as a hang. The election and automatic failover tests cover the effects of one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../base/testing/env.ts';
import { Congested } from './device.ts';
import { HangWatch, Hung } from './hang-watch.ts';

test('time in which the process is starved does not count, and a refused line is no progress', async () => {
  const { clock, timers } = testEnv();
  let lateMs = 2000;
  const watch = new HangWatch({
    clock,
    timers: { ...timers, sleep: (ms, signal) => timers.sleep(ms + lateMs, signal) },
  });
  const givenUp = assert.rejects(watch.wait(new Promise(() => undefined)), Hung);
  await clock.advance(30_000);
  assert.equal(watch.isHung, false);
  lateMs = 0;
  for (let n = 0; n < 7; n++) {
    await assert.rejects(watch.wait(Promise.reject(new Congested('too slow'))));
    await clock.advance(1000);
  }
  assert.equal(watch.isHung, true);
  await givenUp;
});

test('the lines that nobody waits for are bounded until the device completes one', async () => {
  const watch = new HangWatch(testEnv());
  assert.deepEqual([watch.reserve(10_000_000), watch.reserve(10_000_000)], [true, false]);
  await watch.wait(Promise.resolve());
  assert.equal(watch.reserve(10_000_000), true);
  watch.release();
});
