import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stairsOf } from './lag-steps.ts';

test('minutes without a figure break the line', () => {
  const window = { from: '2026-03-01T03:00:00Z', to: '2026-03-01T03:10:00Z', step_seconds: 60 };
  const step = (minute: number, lag_records: number | null) => ({
    time: `2026-03-01T03:0${minute}:00Z`,
    lag_records,
    lag_seconds: 0,
    connected: true,
  });
  const steps = [step(0, 0), step(1, 5), step(2, null), step(3, 10), step(9, 0)];
  assert.deepEqual(stairsOf(window, steps, 'lag_records', 10), [
    '0,100 10,100 10,50 20,50',
    '30,0 40,0',
    '90,100 100,100',
  ]);
});
