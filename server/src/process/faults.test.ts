import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { CERTIFICATE_MS_MIN, ERROR_SHARE_MAX, ETCD_SHARE_MAX, faultReader } from './faults.ts';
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
  respond('503', 30);
  metrics.increment('holdfast.core.expected_errors', 30, { code: '503' });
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

test('the thresholds are those of the alert rules', () => {
  const rules = readFileSync(new URL('../../../docs/alerts.yml', import.meta.url), 'utf8');
  for (const term of [
    `certificate_expiry_time - time() < ${CERTIFICATE_MS_MIN / 1000}\n`,
    `status_code[5m])) > ${ERROR_SHARE_MAX} `,
    `etcd_limit_bytes > ${ETCD_SHARE_MAX} `,
  ])
    assert.ok(rules.includes(term), term);
});
