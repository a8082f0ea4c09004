import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REQUEST_STEPS_MAX } from './charge.ts';
import { stepMeter } from './step-meter.ts';

test('a cheap evaluation is not charged, and an expensive one is charged for all of its steps', () => {
  const charged: number[] = [];
  const spend = stepMeter({ spend: (steps) => void charged.push(steps) });
  spend(10_000);
  assert.deepEqual(charged, []);
  spend(10_000);
  spend(30_000);
  assert.deepEqual(charged, [20_000, 30_000]);
});

test('an evaluation outside of a request has the bound of one', () => {
  const spend = stepMeter();
  spend(REQUEST_STEPS_MAX);
  assert.throws(() => spend(1), { status: 413 });
});
