/** The gauge of the on-call token's expiry, with complete servers. The sites of a test share their metrics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import { Regions } from '../testing/regions.ts';
import { type Site, Sites } from '../testing/sites.ts';

const ROLE = 'auth/token/roles/on-call';
const CREATE = 'auth/token/create/on-call';
const COUNT_INTERVAL_MS = 10_000;

async function gauge({ env }: Sites): Promise<number | undefined> {
  await env.clock.advance(COUNT_INTERVAL_MS + 1000);
  return env.metrics.value('holdfast.on_call_token.expiry_time');
}

/** Returns when the new token expires, in seconds since 1970. */
async function issue(sites: Sites, site: Site, ttl: string): Promise<number> {
  const token = (await sites.settle(site.write(CREATE, { ttl }))).text('auth.client_token');
  const found = await sites.settle(site.write('auth/token/lookup', { token }));
  return Math.floor(Date.parse(found.text('data.expire_time')) / 1000);
}

test('the gauge follows the longest-lived token through a restart, a failover and a revocation', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write(ROLE, ON_CALL_ROLE);
  await issue(sites, a, '24h');
  const longest = await issue(sites, a, '720h');
  await issue(sites, a, '1h');
  assert.equal(await gauge(sites), longest);

  await sites.settle(a.restart());
  assert.equal(await gauge(sites), undefined, 'a sealed node and a DR secondary report nothing');
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.equal(await gauge(sites), longest);

  await sites.inSync(a, b);
  await sites.settle(a.vault.close());
  await sites.settle(b.operate('promote'));
  await sites.settle(b.write('sys/rotate/root'));
  assert.equal(await gauge(sites), longest);

  await sites.settle(b.write('sys/rotate/root', { revoke_batch_tokens: true }));
  assert.equal(await gauge(sites), 0);
  const shorter = await issue(sites, b, '1s');
  assert.equal(await gauge(sites), shorter, 'it stays after the token has expired');
  await b.send('delete', ROLE);
  assert.equal(await gauge(sites), undefined);
});

test('other tokens set no gauge, and other batch tokens write nothing', async () => {
  const sites = new Sites();
  const a = await sites.add('a');
  await a.write('sys/namespaces/team');
  await a.write(`team/${ROLE}`, ON_CALL_ROLE);
  await a.write('auth/token/roles/other', ON_CALL_ROLE);
  await a.write(ROLE, { allowed_policies: ['on-call'] });
  const { ledger } = a.vault.core.barrier;
  const { index } = ledger.head();
  for (const path of [`team/${CREATE}`, 'auth/token/create/other', CREATE])
    await a.write(path, { type: 'batch' });
  assert.equal(ledger.head().index, index);
  await a.write(ROLE, { orphan: true });
  await a.write(CREATE, { type: 'service' });
  assert.equal(await gauge(sites), undefined);
});

test('a performance secondary records its own tokens, and sees a revocation on its primary', async () => {
  const { regions, a, b } = await Regions.joined((primary) => primary.write(ROLE, ON_CALL_ROLE));
  await issue(regions, b, '720h');
  await regions.settle(a.write('sys/rotate/root', { revoke_batch_tokens: true }));
  await regions.inStep(a, b);
  await regions.settle(a.vault.close());
  assert.equal(await gauge(regions), 0);
  const expiry = await issue(regions, b, '24h');
  assert.equal(await gauge(regions), expiry);
});

test('a request worker records the token that it issues', async () => {
  const sites = new Sites();
  sites.workers = { count: 1 };
  const a = await sites.add('a');
  await a.write(ROLE, ON_CALL_ROLE);
  assert.equal(await gauge(sites), undefined);
  const worker = a.workers?.all[0] ?? assert.fail('no worker');
  const { served } = worker;
  const expiry = Math.floor(sites.env.clock.now() / 1000) + 3600;
  await a.write(CREATE, { ttl: '1h' });
  assert.equal(worker.served, served + 1);
  assert.equal(await gauge(sites), expiry);
});
