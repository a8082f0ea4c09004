import assert from 'node:assert/strict';
import { test } from 'node:test';
import { slopePerHour } from './slope.ts';

test('memory that grows by a byte a second grows by 3600 an hour', () => {
  const sample = (seconds: number) => ({ seconds, bytes: 1000 + seconds, files: 1 });
  assert.equal(Math.round(slopePerHour([sample(0), sample(5), sample(11)])), 3600);
  assert.equal(slopePerHour([sample(3)]), 0);
});
