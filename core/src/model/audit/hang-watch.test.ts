/** What is no hang. The tests of elections and of automatic failover have what follows from one. */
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
