import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../base/bytes.ts';
import { REPLICATION_STATE } from '../base/plugins.ts';
import { CachingPlugin, mountAcme } from '../testing/backends/caching-plugin.ts';
import { Regions } from '../testing/regions.ts';
import { PERFORMANCE, type Site } from '../testing/sites.ts';

const FILTER = `${PERFORMANCE}/primary/paths-filter/b`;

const prefixOf = async (site: Site) =>
  `shared/logical/${(await site.read('sys/mounts/acme')).text('data.uuid')}/`;
const valueAt = async (site: Site, path: string) => (await site.read(path)).at('data.value');

async function sharedKeys(site: Site) {
  const prefix = await prefixOf(site);
  return () => site.vault.core.store.read((tx) => tx.scan(prefix, 10));
}

/** The mount has a local entry from before performance replication was enabled. */
async function joined() {
  const [regions, plugin] = [new Regions(), new CachingPlugin()];
  regions.pluginsOf = () => plugin.install();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await mountAcme(a);
  for (const key of ['x', 'own/a']) await a.write(`acme/${key}`, { value: 'a' });
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const write: Site['write'] = (...request) => regions.settle(b.write(...request));
  return { regions, plugin, a, b, write };
}

test('a performance secondary serves reads, local paths, local mounts, leases and logins by itself', async () => {
  const { regions, plugin, a, b } = await joined();
  regions.network.cut(a.address, b.address);
  assert.equal(await valueAt(b, 'acme/x'), 'a');
  await b.write('acme/own/b', { value: 'b' });
  for (const site of [a, b]) {
    assert.deepEqual((await site.send('list', 'acme/')).at('data.keys'), ['own/', 'x']);
    assert.deepEqual((await site.send('list', 'acme/own')).at('data.keys'), [site.name]);
  }
  await b.write('sys/mounts/here', { type: 'acme', local: true });
  await b.write('here/x', { value: 'b' });
  await b.write('sys/leases/revoke', { lease_id: (await b.read('acme/creds/app')).at('lease_id') });
  assert.equal(plugin.live.size, 0);
  assert.equal((await regions.settle(b.send('update', 'acme/x', { value: 'b' }))).status, 503);

  const state = async () => (await b.read('acme/state')).at('data.replicationState');
  assert.equal(await state(), REPLICATION_STATE.performanceSecondary | REPLICATION_STATE.drDisabled);
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  assert.equal(await state(), REPLICATION_STATE.performancePrimary | REPLICATION_STATE.drDisabled);
  await b.write('acme/x', { value: 'b' });
  assert.equal(await valueAt(b, 'acme/own/b'), 'b');
});

test('a shared write is forwarded for one use of its token, and no read overtakes the invalidation', async () => {
  const { regions, plugin, a, b, write } = await joined();
  assert.equal(await valueAt(b, 'acme/x'), 'a');
  const token = (await b.write('auth/token/create', { num_uses: 1 })).text('auth.client_token');
  plugin.invalidating = regions.env.timers.sleep(3000);
  await write('acme/x', { value: 'b' }, token);
  assert.equal((await b.send('read', 'acme/x', {}, token)).status, 403);
  for (const site of [a, b]) assert.equal(await regions.settle(valueAt(site, 'acme/x')), 'b');

  plugin.invalidating = new Promise(() => undefined);
  await write('acme/x', { value: 'c' });
  assert.equal((await regions.settle(b.read('acme/x'))).status, 503);
  assert.equal(await regions.settle(valueAt(b, 'acme/x')), 'c');
});

test('a secret or login that writes shared data is issued by the primary, and belongs to the secondary', async () => {
  const { regions, plugin, a, b, write } = await joined();
  const lease = { lease_id: (await write('acme/creds/stored/app')).at('lease_id') };
  assert.equal((await a.send('update', 'sys/leases/lookup', lease)).status, 400);
  for (const operation of ['renew', 'revoke']) {
    await write(`sys/leases/${operation}`, lease);
    assert.equal(await valueAt(b, 'acme/last'), operation);
  }
  const lastUse = (await b.write('auth/token/create', { num_uses: 1 })).text('auth.client_token');
  assert.equal((await regions.settle(b.send('read', 'acme/creds/stored/app', {}, lastUse))).status, 400);
  await regions.until('nothing is left', () => plugin.live.size === 0);

  await write('auth/acme/login', { name: 'ann' });
  const login = await regions.settle(
    b.send('update', 'auth/acme/login', { name: 'stored' }, '', undefined, { 'x-proof': 'p' }),
  );
  assert.equal(await valueAt(b, 'auth/acme/last'), 'update p');
  await write('auth/token/renew-self', {}, login.text('auth.client_token'));
  assert.match(String(await valueAt(b, 'auth/acme/last')), /^renew/);
});

for (const filter of [undefined, { mode: 'allow', paths: ['acme/'] }])
  test(`a disabled mount's data stays until a secondary ${filter ? 'with' : 'without'} an allow list has revoked its leases`, async () => {
    const { regions, plugin, a, b, write } = await joined();
    const { clock } = regions.env;
    if (filter) await regions.settle(a.write(FILTER, filter));
    const keys = await sharedKeys(a);
    for (const path of ['app', 'stored/app']) await write(`acme/creds/${path}`);
    regions.network.cut(a.address, b.address);
    await regions.settle(a.send('delete', 'sys/mounts/acme'));
    clock.setNow(clock.now() + 900_000);
    await clock.advance(10_000);
    regions.network.heal(a.address, b.address);
    await regions.until('both are revoked', () => plugin.live.size === 0);
    await regions.until('the data is deleted', async () => (await keys()).length === 0);
  });

test('the primary revokes the leases of a filtered mount', async () => {
  const { regions, plugin, a, b } = await joined();
  await b.read('acme/creds/app');
  await regions.settle(a.write(FILTER, { mode: 'deny', paths: ['acme/'] }));
  await regions.until('it is revoked', () => plugin.live.size === 0);
});

test('a lease that may depend on local entries waits until its mount passes the filter again', async () => {
  const { regions, plugin, a, b } = await joined();
  await b.read('acme/creds/app');
  await b.write('acme/own/b', { value: 'b' });
  await regions.settle(a.write(FILTER, { mode: 'deny', paths: ['acme/'] }));
  await regions.env.clock.advance(10_000);
  assert.deepEqual([(await b.read('acme/x')).status, plugin.live.size], [404, 1]);
  await regions.settle(a.send('delete', FILTER));
  await regions.until('it is revoked', () => plugin.live.size === 0);
  assert.equal(await valueAt(b, 'acme/x'), 'a');
});

test('migrated entries below local_storage leave the shared data', async () => {
  const { regions, a, b } = await joined();
  const keys = await sharedKeys(b);
  const prefix = await prefixOf(a);
  await a.vault.core.store.transact(async (tx) => {
    for (const key of ['own/a', 'own/old']) tx.put(`${prefix}raw/${key}`, utf8('migrated'));
  });
  await regions.env.clock.advance(10_000);
  assert.deepEqual(await keys(), [`${prefix}paths`, `${prefix}raw/x`]);
  assert.deepEqual([await valueAt(a, 'acme/own/a'), await valueAt(a, 'acme/own/old')], ['a', 'migrated']);
});
