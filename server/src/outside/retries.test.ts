import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withRetries } from './retries.ts';

test('a pause is as long as Retry-After asks, and ends with the signal', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const attempt = t.mock.fn(async () => ({ status: 503, headers: { 'retry-after': '2' } }));
  const stop = new AbortController();
  const outcome = withRetries(attempt, stop.signal);
  const attempts: number[] = [];
  for (const ms of [0, 1999, 1001]) {
    t.mock.timers.tick(ms);
    await new Promise(setImmediate);
    attempts.push(attempt.mock.callCount());
  }
  stop.abort();
  assert.deepEqual([(await outcome).status, ...attempts, attempt.mock.callCount()], [503, 1, 1, 2, 2]);
});
