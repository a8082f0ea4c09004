/** Lease count quotas on real servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inSync, joinPerformanceSet, promote, type Site, startPair, startSite } from './site.ts';

const QUOTA = 'sys/quotas/lease-count/logins';

async function withQuota(site: Site): Promise<void> {
  await site.must('POST', 'sys/auth/approle', { type: 'approle' });
  await site.must('POST', 'auth/approle/role/web', {
    role_id: 'web',
    bind_secret_id: false,
    token_bound_cidrs: '127.0.0.0/8',
  });
  assert.equal((await site.cli(['write', QUOTA, 'path=auth/approle', 'max_leases=25'])).status, 0);
}

/** How many of so many concurrent logins succeed. */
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
  await inSync(a, b);
  await a.node.stop('SIGKILL');
  await promote(b);
  assert.equal(await admitted(b, 40), 15);
});

test('each cluster of a performance replication set has the whole limit, also on request workers', async (t) => {
  const [primary, secondary] = await Promise.all([
    startSite(t, 'eu', { extraConfig: 'request_workers = 2' }),
    startSite(t, 'us'),
  ]);
  await withQuota(primary);
  assert.equal(await admitted(primary, 80), 25);
  await joinPerformanceSet(primary, secondary);
  assert.equal(await admitted(secondary, 40), 25);
});
