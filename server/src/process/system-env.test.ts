import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toHex } from '@holdfast/core/base/bytes';
import { systemEntropy } from './system-env.ts';

test('random bytes repeat nowhere, across many fillings of the pool', () => {
  const entropy = systemEntropy();
  const seen = new Set<string>();
  for (let i = 0; i < 1000; i++) {
    const length = 12 + (i % 60);
    const bytes = entropy.bytes(length);
    assert.equal(bytes.length, length);
    for (let at = 0; at + 10 <= length; at++) {
      const run = toHex(bytes.subarray(at, at + 10));
      assert.ok(!seen.has(run), run);
      seen.add(run);
    }
  }
});
