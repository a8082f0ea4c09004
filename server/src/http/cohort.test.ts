import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COHORT_REQUESTS_MAX, createCohorts } from './cohort.ts';

test('requests from separate events of one event loop iteration take each step together, up to the size of a cohort', async () => {
  const join = createCohorts();
  let steps = '';
  const request = async () => {
    await new Promise((event) => setImmediate(event));
    await join();
    steps += 'a';
    await Promise.resolve();
    steps += 'b';
  };
  await Promise.all(Array.from({ length: COHORT_REQUESTS_MAX + 2 }, request));
  await Promise.all([request(), request()]);
  await request();
  assert.equal(steps, `${'a'.repeat(COHORT_REQUESTS_MAX)}${'b'.repeat(COHORT_REQUESTS_MAX)}aabbaabbab`);
});
