import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nowFor, steadyClock } from './steady-clock.ts';
import { testEnv } from './testing/env.ts';

function settable() {
  const time = { wall: 1_000_000, monotonic: 500 };
  const clock = steadyClock({ now: () => time.wall, monotonic: () => time.monotonic }, testEnv().log);
  return { time, clock };
}

test('it equals the wall clock while that moves forward', () => {
  const { time, clock } = settable();
  assert.equal(clock.now(), 1_000_000);
  time.wall += 10;
  time.monotonic += 10;
  assert.equal(clock.now(), 1_000_010);
  time.wall += 3_600_000;
  assert.equal(clock.now(), 4_600_010, 'a jump forward is taken');
});

test('after a small step back of the wall clock, it keeps running until the wall clock has caught up', () => {
  const { time, clock } = settable();
  clock.now();
  time.wall -= 5000;
  assert.equal(clock.now(), 1_000_000);
  for (let i = 1; i <= 10; i++) {
    time.wall += 400;
    time.monotonic += 400;
    assert.equal(clock.now(), 1_000_000 + 400 * i);
  }
  time.wall += 2000;
  assert.equal(clock.now(), 1_004_000, 'behind still: 1 001 000 on the wall');
  time.wall += 10_000;
  assert.equal(clock.now(), time.wall);
});

test('a pause of the process between two readings does not put it ahead', () => {
  let [time, pauseMs] = [0, 20];
  const read = () => (time += pauseMs);
  const clock = steadyClock({ now: read, monotonic: read }, testEnv().log);
  clock.now();
  pauseMs = 0;
  assert.equal(clock.now(), time);
});

test('it ignores a brief step back', () => {
  const { time, clock } = settable();
  let last = clock.now();
  for (const step of [5, -1000, 7, 3_600_000, -3_600_000, 1, -1, 3, 1e9, -2e9]) {
    time.wall += step;
    time.monotonic += 0.3;
    const now = clock.now();
    assert.ok(now >= last, `${now} after ${last}`);
    last = now;
  }
});

test('it follows a lasting correction, and earlier lifetimes continue', () => {
  const { time, clock } = settable();
  clock.now();
  time.wall += 600_000;
  const begun = clock.now();
  time.wall -= 600_000;
  assert.equal(clock.now(), begun);
  time.wall += 3000;
  time.monotonic += 3000;
  assert.equal(clock.now(), time.wall);
  assert.deepEqual([nowFor(clock, begun), nowFor(clock, time.wall)], [begun + 3000, time.wall]);
});

test('it ignores a step back that undoes no forward jump, however long it lasts', () => {
  const { time, clock } = settable();
  const begun = clock.now();
  time.wall -= 600_000;
  clock.now();
  time.wall += 60_000;
  time.monotonic += 60_000;
  assert.equal(clock.now(), begun + 60_000);
});

test('a large past clock error does not age a lifetime that began under a small one', () => {
  const { time, clock } = settable();
  clock.now();
  const [first = 0, second = 0] = [40 * 86_400_000, 60_000].map((aheadMs) => {
    time.wall += aheadMs;
    const begun = clock.now();
    time.wall -= aheadMs;
    clock.now();
    time.wall += 3000;
    time.monotonic += 3000;
    clock.now();
    return begun;
  });
  assert.deepEqual([nowFor(clock, first) - first, nowFor(clock, second) - second], [6000, 3000]);
});
