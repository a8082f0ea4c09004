import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { faultReader } from './faults.ts';
import { createMetrics } from './metrics.ts';

test('a fault begins and ends with its metric, under any prefix', async () => {
  const { clock } = testEnv();
  const metrics = createMetrics({ clock, prefix: 'other' });
  const faults = faultReader(metrics, clock);
  const respond = (code: string, count: number) =>
    metrics.increment('vault.core.response_status_code', count, { code, type: `${code[0]}xx` });
  metrics.declare('counter', 'vault.audit.sink.failure');
  metrics.increment('vault.storage.lost_records', 0);
  metrics.gauge('holdfast.listener.certificate_expiry_time', clock.now() / 1000 + 86_500);
  respond('200', 100);
  respond('500', 2);
  assert.deepEqual(faults(), []);

  metrics.increment('vault.audit.sink.failure');
  metrics.gauge('vault.seal.can_unseal', 0);
  respond('503', 10);
  await clock.advance(2000);
  assert.deepEqual(faults(), ['seal', 'audit', 'requests']);

  metrics.gauge('vault.seal.can_unseal', 1);
  await clock.advance(310_000);
  assert.deepEqual(faults(), ['certificate']);
});
