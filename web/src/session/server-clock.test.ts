import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aheadOf } from './server-clock.ts';

const NOON = 1_700_000_000;

test('clocks that agree within one response time count as equal', () => {
  assert.equal(aheadOf(0, NOON, NOON * 1000 + 900, NOON * 1000 + 950), 0);
  assert.equal(aheadOf(0, NOON, NOON * 1000 - 100, NOON * 1000 + 3_900), 0);
});

test('a browser whose clock is wrong counts with the clock of the server', () => {
  const wrong = (NOON - 3_600) * 1000;
  assert.equal(aheadOf(0, NOON, wrong, wrong + 20), 3_600_490);
  assert.equal(aheadOf(0, NOON, wrong + 7_200_000, wrong + 7_200_000), -3_599_500);
});

test('a known difference stays as it is until it changes', () => {
  const wrong = (NOON - 3_600) * 1000;
  assert.equal(aheadOf(3_600_490, NOON + 1, wrong + 1_800, wrong + 1_820), 3_600_490);
  assert.equal(aheadOf(3_600_490, NOON, NOON * 1000, NOON * 1000), 0);
});
