import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BACKGROUND_SHARE_MAX,
  BackgroundBudget,
  backupThrottle,
  Throttle,
  TIME_SHARES,
  type TimeShare,
} from './budget.ts';
import { testEnv } from './testing/env.ts';

type Work = TimeShare & { readonly stepMs?: number; readonly waitMs?: number; readonly hangs?: true };

/** The percentage of a simulated 100 s that each piece of work gets. */
function percentages(requestsPerSecond: number, ...works: readonly Work[]): readonly number[] {
  let now = 0;
  const env = { ...testEnv(), clock: { now: () => now, monotonic: () => now } };
  const all = works.map((work) => ({
    stepMs: 5,
    waitMs: 0,
    ...work,
    throttle: new Throttle(env, work),
    from: 0,
    workedMs: 0,
  }));
  for (; now < 100_000; now++) {
    env.budget.noteRequests(now, requestsPerSecond / 1000);
    for (const work of all.filter(({ from, stepMs, waitMs }) => now >= from + stepMs + waitMs)) {
      work.workedMs += work.stepMs;
      work.from = now + Math.round(work.throttle.pauseMs(work.stepMs));
      if (work.hangs) work.from = Number.POSITIVE_INFINITY;
    }
  }
  return all.map(({ workedMs }) => Math.round(workedMs / 1000));
}

test('work runs at full speed on an idle node, and slows to its share as the load grows', () => {
  assert.deepEqual(
    [0, 10, 250, 5000, 100_000].flatMap((rate) => percentages(rate, { busy: 0.1 })),
    [100, 100, 19, 10, 10],
  );
  assert.deepEqual(percentages(0, { busy: 0.05, idle: 0.05 }), [5]);
});

test('concurrent work divides one budget, whatever the length of its steps', () => {
  const part = 20 * BACKGROUND_SHARE_MAX;
  assert.deepEqual(percentages(5000, { busy: 0.2 }, { busy: 0.2, stepMs: 50 }, { busy: 0.1 }), [
    2 * part,
    2 * part,
    part,
  ]);
});

test('work that hangs loses its share, and no pause lasts longer than a second', () => {
  assert.deepEqual(percentages(5000, { busy: 0.2, hangs: true }, { busy: 0.2 }), [0, 20]);
  assert.deepEqual(percentages(5000, { busy: 0.01, stepMs: 1000 }), [50]);
});

test('the time that work spends queued counts as a pause', () => {
  assert.deepEqual(percentages(5000, { busy: 0.1, waitMs: 30 }), [10]);
});

test('a few slow requests are full load too, and the load ends soon after them', () => {
  const budget = new BackgroundBudget();
  for (let now = 0; now <= 5000; now += 50) budget.noteRequests(now, 1, 100);
  assert.deepEqual([budget.load(5000), budget.load(7500)], [1, 0]);
});

test('a guaranteed share is not scaled down', () => {
  assert.deepEqual(percentages(5000, { busy: 0.2, isGuaranteed: true }, { busy: 0.2 }), [20, 10]);
});

test('a backup yields to writers, and half as much to readers', async () => {
  const env = testEnv();
  const head = { index: 0 };
  const throttle = backupThrottle(env, { head: () => head });
  await env.clock.advance(100);
  env.budget.noteRequests(env.clock.monotonic(), 5000);
  assert.equal(throttle.pauseMs(50), 225);
  head.index += 1000;
  await env.clock.advance(275);
  assert.equal(throttle.pauseMs(), 550);
});

test('a scrub, a backup and the load of a snapshot stay within the budget together', () => {
  const { scrub, backup, snapshotLoad } = TIME_SHARES;
  assert.deepEqual(percentages(5000, scrub, { busy: backup.busy }, snapshotLoad), [3, 5, 13]);
});
