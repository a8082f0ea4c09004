import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lagAxis } from './lag-axis.ts';

test('the axis names a unit in which its numbers are short', () => {
  assert.deepEqual(lagAxis('Seconds', 0.2), { title: 'Lag (seconds)', top: 10, amountTop: 10 });
  assert.deepEqual(lagAxis('Seconds', 900), { title: 'Lag (minutes)', top: 20, amountTop: 1_200 });
  assert.deepEqual(lagAxis('Seconds', 86_400), { title: 'Lag (hours)', top: 50, amountTop: 180_000 });
  assert.deepEqual(lagAxis('WAL entries', 900), { title: 'Lag (WAL entries)', top: 1_000, amountTop: 1_000 });
});
