import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { localPrefix } from '../../../model/mounts/mount.ts';
import { findMount } from '../../../model/mounts/table.ts';
import type { MemoryDisk } from '../../../storage/engine/memory.ts';
import { AclServer } from '../../../testing/backends/database.ts';
import { accepts } from '../../../testing/performance/steps.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { DEPARTURES_PREFIX } from './rows.ts';

const FILTER = `${PERFORMANCE}/primary/paths-filter/b`;

const keysBelow = (site: Site, prefix: string) => site.vault.core.store.read((tx) => tx.scan(prefix, 10));

/** The secondary has a token from each of the auth methods at `paths`, and an account from `accounts/`. */
async function withTokens(...paths: string[]) {
  const roles = new Map<string, { role_id: string }>();
  const set = await Regions.joined(async (primary) => {
    await primary.write('sys/mounts/accounts', { type: 'accounts' });
    for (const path of paths) {
      await primary.write(`sys/auth/${path}`, { type: 'approle' });
      await primary.write(`auth/${path}/role/app`, {
        bind_secret_id: false,
        token_bound_cidrs: '127.0.0.1/32',
      });
      roles.set(path, {
        role_id: (await primary.read(`auth/${path}/role/app/role-id`)).text('data.role_id'),
      });
      await primary.write(`auth/${path}/login`, roles.get(path));
    }
  });
  const tokens: string[] = [];
  for (const path of paths)
    tokens.push((await set.b.write(`auth/${path}/login`, roles.get(path))).text('auth.client_token'));
  assert.equal((await set.b.read('accounts/creds/app')).status, 200);
  return { ...set, tokens, working: () => Promise.all(tokens.map((token) => accepts(set.b, token))) };
}

for (const way of ['the stream', 'a resynchronization']) {
  test(`a disable, a move and a filter that arrive by ${way} end the secondary's tokens and leases`, async () => {
    const { regions, a, b, clock, working } = await withTokens('disabled', 'moved', 'filtered', 'tuned');
    regions.network.cut(a.address, b.address);
    await a.send('delete', 'sys/auth/disabled');
    await a.write('sys/auth/disabled', { type: 'approle' });
    await a.write('sys/rotate');
    await a.write('sys/remount', { from: 'auth/moved', to: 'auth/elsewhere' });
    await a.write(FILTER, { mode: 'deny', paths: 'auth/filtered' });
    await a.write('sys/auth/tuned/tune', { description: 'stays' });
    await a.send('delete', 'sys/mounts/accounts');
    await clock.advance(2000);
    const { ledger } = a.vault.core.barrier;
    if (way !== 'the stream') await ledger.truncateBefore(ledger.head().index + 1);
    assert.deepEqual(await working(), [true, true, true, true]);
    await regions.reunite(a, b);
    assert.deepEqual(await working(), [false, false, false, true]);
    await clock.advance(3000);
    assert.deepEqual([regions.accounts.accounts.size, await keysBelow(b, DEPARTURES_PREFIX)], [0, []]);
  });
}

test('tokens end before a forwarded disable is answered, and when a mount was moved away and back', async () => {
  const { regions, a, b, working } = await withTokens('people', 'other');
  assert.equal((await regions.settle(b.send('delete', 'sys/auth/other'))).status, 204);
  assert.deepEqual(await working(), [true, false]);
  regions.network.cut(a.address, b.address);
  await a.write('sys/remount', { from: 'auth/people', to: 'auth/away' });
  await a.write('sys/remount', { from: 'auth/away', to: 'auth/people' });
  await regions.reunite(a, b);
  assert.deepEqual(await working(), [false, false]);
});

test('a secondary that crashes right after the commit revokes before it serves, without its primary', async () => {
  const { regions, a, b, working } = await withTokens('people', 'other');
  let crashed: MemoryDisk | undefined;
  b.vault.core.barrier.ledger.onChange((keys) => {
    if (keys.includes('shared/core/auth')) crashed = b.disk.clone();
  });
  await a.send('delete', 'sys/auth/people');
  await regions.separate(a, b);
  await b.vault.close();
  for (const [key] of [...b.disk.rows.entries('', undefined)]) b.disk.rows.delete(key);
  for (const [key, value] of (crashed ?? assert.fail()).rows.entries('', undefined))
    b.disk.rows.set(key, value);
  await b.restart();
  await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
  assert.deepEqual(await working(), [false, true]);
});

test('a lease that cannot be revoked keeps the local data of its mount, and does not stop replication', async () => {
  const { regions, a, b, clock } = await withTokens();
  const { store } = b.vault.core;
  const prefix = localPrefix((await store.read((tx) => findMount(tx, 'accounts/')))?.mount ?? assert.fail());
  await store.transact(async (tx) => tx.put(`${prefix}user`, utf8('needed')));
  regions.accounts.behave = () => 'refuses';
  await a.send('delete', 'sys/mounts/accounts');
  await clock.advance(5000);
  await a.write('kv/data/later', { data: { value: 'arrives' } });
  await regions.inStep(a, b);
  assert.equal((await b.read('kv/data/later')).status, 200);
  assert.deepEqual([regions.accounts.accounts.size, await keysBelow(b, prefix)], [1, [`${prefix}user`]]);
  regions.accounts.behave = () => 'obeys';
  await clock.advance(12_000);
  assert.deepEqual([regions.accounts.accounts.size, await keysBelow(b, prefix)], [0, []]);
});

test('database users are dropped although the primary has deleted the connection', async () => {
  const regions = new Regions();
  const server = new AclServer();
  regions.outside = { ...regions.accounts, databases: server };
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await a.write('sys/mounts/db', { type: 'database' });
  const login = { host: 'cache.test', port: 6379, username: 'engine', password: 'first' };
  await a.write('db/config/cache', { ...login, plugin_name: 'redis-database-plugin', allowed_roles: '*' });
  await a.write('db/roles/app', { db_name: 'cache', default_ttl: '1h' });
  await regions.join(a, b);
  const user = (await regions.settle(b.read('db/creds/app'))).text('data.username');
  assert.ok(server.users.has(user));
  regions.network.cut(a.address, b.address);
  await a.send('delete', 'sys/mounts/db');
  await regions.env.clock.advance(2000);
  regions.network.heal(a.address, b.address);
  await regions.until('the user is dropped', () => !server.users.has(user));
  await regions.until('nothing is left', async () => (await keysBelow(b, 'local/logical/')).length === 0);
});
