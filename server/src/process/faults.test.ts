import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '@holdfast/core/base/testing/env';
import { PROXY_CONTACT } from '../http/proxied-connections.ts';
import { faultReader } from './faults.ts';
import { watchLoadBalancers } from './load-balancers.ts';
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
  await clock.advance(86_400_000);
  metrics.gauge('holdfast.listener.certificate_expiry_time', clock.now() / 1000 - 1);
  assert.deepEqual(faults(), ['certificate', 'certificate-expired']);
});

test('a load balancer that stops connecting, or has never connected, is a fault until a reload removes it', async () => {
  const env = testEnv();
  const { clock } = env;
  const metrics = createMetrics({ clock });
  const faults = faultReader(metrics, clock);
  let proxies = ['10.0.0.1', '10.0.0.2'];
  watchLoadBalancers(metrics, env, () => proxies);
  const after = async (ms: number, ...connected: readonly string[]) => {
    await clock.advance(ms);
    for (const proxy of connected) metrics.gauge(PROXY_CONTACT, clock.now() / 1000, { proxy });
    return faults();
  };
  assert.deepEqual(await after(20_000, '10.0.0.1'), []);
  assert.deepEqual(await after(20_000, '10.0.0.1'), ['load-balancer']);
  assert.deepEqual(await after(20_000, ...proxies), []);
  assert.deepEqual(await after(40_000, '10.0.0.2'), ['load-balancer']);
  proxies = ['10.0.0.2'];
  assert.deepEqual(await after(2000), []);
});
