import assert from 'node:assert/strict';
import { test } from 'node:test';
import { measureCpuFactor } from './cpu-factor.ts';

function factorOf(...probesMs: readonly number[]): number {
  const readings = probesMs.flatMap((ms) => [0, ms]);
  return measureCpuFactor({ monotonic: () => readings.shift() ?? assert.fail('too many probes') });
}

test('the factor follows the fastest probe, and stays between 1 and 4', () => {
  assert.equal(factorOf(9, 0.3, 0.25, 40, 0.3), 2.5);
  assert.equal(factorOf(9, 0.05, 0.05, 0.05, 0), 1);
  assert.equal(factorOf(9, 9, 9, 9, 9), 4);
});
