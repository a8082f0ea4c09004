import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { faultReader } from '../process/faults.ts';
import { createMetrics } from '../process/metrics.ts';
import { statusCounter } from './edge-metrics.ts';

for (const [status, url, isOutOfService, faults] of [
  [503, '/v1/secret/a', true, []],
  [500, '/v1/sys/health?standbycode=500', false, []],
  [503, '/v1/secret/a', false, ['requests']],
  [500, '/v1/sys/unseal', true, ['requests']],
  [503, '/v1/secret/v1/sys/health', false, ['requests']],
] as const)
  test(`${status} for ${url} ${isOutOfService ? 'out of' : 'in'} service gives the faults [${faults}]`, () => {
    const { clock } = testEnv();
    const metrics = createMetrics({ clock });
    const count = statusCounter(metrics, () => isOutOfService);
    for (let i = 0; i < 5; i++) count(status, url);
    assert.deepEqual(faultReader(metrics, clock)(), faults);
  });

test('only health responses with a status of 500 or more count as expected errors', () => {
  const { metrics } = testEnv();
  const count = statusCounter(metrics, () => true);
  for (const status of [200, 429]) count(status, '/v1/sys/health');
  assert.equal(metrics.value('holdfast.core.expected_errors'), undefined);
  count(503, '/v1/sys/health');
  assert.equal(metrics.value('holdfast.core.expected_errors'), 1);
});
