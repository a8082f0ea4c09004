/** Lease count quotas on real servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  failOver,
  joinPerformanceSet,
  type Site,
  startPair,
  startSite,
} from '../../../tools/cluster/builder.ts';
import { until } from '../../../tools/cluster/node.ts';
import { metricsOf } from '../../acceptance/workers/server.ts';

const QUOTA = 'sys/quotas/lease-count/logins';

async function withQuota(site: Site): Promise<void> {
  await site.must('POST', 'sys/auth/approle', { type: 'approle' });
  await site.must('POST', 'auth/approle/role/web', {
    role_id: 'web',
    bind_secret_id: false,
    token_bound_cidrs: '127.0.0.0/8',
  });
  await site.command('write', QUOTA, 'path=auth/approle', 'max_leases=25');
}

/** Returns how many of `count` concurrent logins succeed. */
async function admitted(site: Site, count: number): Promise<number> {
  const logIn = async () => (await site.call('POST', 'auth/approle/login', { role_id: 'web' })).status;
  const passed = (await Promise.all(Array.from({ length: count }, logIn))).filter((status) => status !== 429);
  assert.deepEqual(
    passed,
    passed.map(() => 200),
  );
  return passed.length;
}

test('the leases of the former primary count after a promotion', async (t) => {
  const { a, b } = await startPair(t);
  await withQuota(a);
  assert.equal(await admitted(a, 10), 10);
  await failOver(a, b);
  assert.equal(await admitted(b, 40), 15);
});

test('each cluster of a performance replication set has the whole limit, also on request workers', async (t) => {
  const [primary, secondary] = await Promise.all([
    startSite(t, 'eu', { extraConfig: 'request_workers = 2' }),
    startSite(t, 'us', { extraConfig: 'request_workers = 2' }),
  ]);
  await withQuota(primary);
  assert.equal(await admitted(primary, 80), 25);
  await primary.must('POST', 'sys/mounts/kv', { type: 'kv' });
  const policy = 'path "*" { capabilities = ["create", "read", "update"] }';
  await primary.putPolicy('all', policy);
  await primary.must('POST', 'auth/approle/role/web', { token_policies: ['all'] });
  await joinPerformanceSet(primary, secondary);
  const { auth } = await secondary.must('POST', 'auth/approle/login', { role_id: 'web' });
  secondary.rootToken = auth.client_token;
  assert.equal(await admitted(secondary, 40), 24);

  const onWorkers = async () => (await metricsOf(secondary)).sum('vault_core_worker_served');
  let n = 0;
  await until('a worker of the secondary reads a forwarded write', async () => {
    await secondary.must('POST', 'kv/x', { n: ++n });
    const before = await onWorkers();
    assert.deepEqual(await secondary.read('kv/x'), { n });
    return (await onWorkers()) === before + 1;
  });
});
