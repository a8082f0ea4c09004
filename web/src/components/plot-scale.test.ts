import assert from 'node:assert/strict';
import { test } from 'node:test';
import { groupMarks, timeTicks } from './plot-scale.ts';

const range = (from: string, to: string) => ({ from: Date.parse(from), to: Date.parse(to) });

test('ticks are round times in UTC, and midnight shows the date', () => {
  assert.deepEqual(timeTicks(range('2026-03-01T03:03:00Z', '2026-03-01T04:03:00Z')), [
    { x: 20, label: '03:15' },
    { x: 45, label: '03:30' },
    { x: 70, label: '03:45' },
    { x: 95, label: '04:00' },
  ]);
  assert.deepEqual(
    timeTicks(range('2026-03-01T03:03:00Z', '2026-03-03T03:03:00Z')).map(({ label }) => label),
    ['12:00', 'Mar 2', '12:00', 'Mar 3'],
  );
});

test('marks that would overlap share a marker, and those outside the range have none', () => {
  const marks = [500, -1, 100, 130, 1001].map((time) => ({ time }));
  assert.deepEqual(groupMarks({ from: 0, to: 1000 }, marks), [
    { x: 10, marks: [{ time: 100 }, { time: 130 }] },
    { x: 50, marks: [{ time: 500 }] },
  ]);
});
