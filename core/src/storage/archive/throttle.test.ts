import assert from 'node:assert/strict';
import { test } from 'node:test';
import { throttleOf } from './throttle.ts';

/** Seconds of rest in a pretended copy, whose 1024 pages take 5 ms each. */
async function restBeside(writesPerSecond: number, urgentMs = 0, waitMs = 0): Promise<number> {
  let [worked, waited, rested] = [0, 0, 0];
  const now = () => worked + waited + rested;
  const sleep = async (ms: number) => {
    rested += ms;
  };
  const head = () => ({ index: (now() * writesPerSecond) / 1000 });
  const throttle = throttleOf(
    { clock: { now, monotonic: now }, timers: { sleep } },
    { head },
    undefined,
    urgentMs,
  );
  while (worked < 5 * 1024) {
    worked += 5;
    waited += waitMs;
    await throttle(5);
  }
  return rested / 1000;
}

test('a copy rests in proportion to the load, never without writers, and ends under any load', async () => {
  const full = await restBeside(1000);
  assert.equal(await restBeside(0), 0);
  assert.equal(Math.round(full / (await restBeside(50))), 10);
  assert.equal(await restBeside(100_000), full);
});

test('the time that a copy waits for its turns counts as rest', async () => {
  assert.equal(Math.round((await restBeside(1000)) / (await restBeside(1000, 0, 27.5))), 2);
  assert.equal(await restBeside(1000, 0, 55), 0);
});

test('a copy rests only after its urgent part', async () => {
  assert.equal(await restBeside(1000, 6000), 0);
  assert.equal(Math.round((await restBeside(1000)) / (await restBeside(1000, 2560))), 2);
});
