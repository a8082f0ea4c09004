/** A primary that cannot store a write changes no external system, and with `stop_reads` serves no clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG, MemoryDirectory } from '../backends/directory/testing/memory-directory.ts';
import { OUT_OF_SERVICE } from '../requests/kernel/routing/admission.ts';
import { AclServer, CONNECTION } from '../testing/backends/database.ts';
import { DR, Sites } from '../testing/sites.ts';

const LEASE = { secondaries: 1, ttlMs: 4000 };

for (const [name, safety] of Object.entries({
  'the write lease has lapsed': { writeLease: LEASE },
  'synchronous mode lacks its secondary': { durability: 1 },
})) {
  test(`no request changes an account when ${name}`, async () => {
    const { sites, a, b, clock } = await Sites.pair(safety);
    const token = (await a.write('auth/token/create')).text('auth.client_token');
    const lease_id = (await a.send('read', 'accounts/creds/app', {}, token)).text('lease_id');
    const before = structuredClone(sites.accounts.accounts);
    await sites.part(a, b);
    await clock.advance(5000);
    for (const [operation, path, body] of [
      ['update', 'sys/leases/renew', { lease_id, increment: 300 }],
      ['update', 'sys/leases/revoke', { lease_id, sync: true }],
      ['update', 'sys/leases/revoke-prefix/accounts', {}],
      ['update', 'sys/leases/revoke-force/accounts', {}],
      ['update', 'auth/token/revoke', { token }],
      ['update', 'sys/remount', { from: 'accounts', to: 'moved' }],
      ['delete', 'sys/mounts/accounts', {}],
      ['read', 'accounts/creds/app', {}],
    ] as const) {
      const answer = await sites.settle(a.send(operation, path, body));
      await clock.advance(2000);
      assert.match(answer.text('errors'), /Nothing was written/, path);
      assert.deepEqual(sites.accounts.accounts, before, path);
    }
  });
}

test('a revocation that the lapse interrupts does not say that nothing was written', async () => {
  const { sites, a, b } = await Sites.pair({ writeLease: LEASE });
  const lease_id = (await a.read('accounts/creds/app')).text('lease_id');
  await sites.part(a, b);
  sites.accounts.delay = () => sites.env.timers.sleep(5000);
  const answer = await sites.settle(a.send('update', 'sys/leases/revoke', { lease_id, sync: true }));
  assert.deepEqual([answer.status, sites.accounts.accounts.size], [504, 0]);
});

test('the expiry job stops within its backlog when the lease lapses, and resumes when it is renewed', async () => {
  const { sites, a, b, clock } = await Sites.pair({ writeLease: LEASE });
  const { accounts } = sites.accounts;
  for (let n = 0; n < 80; n++) await a.read('accounts/creds/app');
  sites.accounts.delay = () => sites.env.timers.sleep(1000);
  await clock.advance(58_000);
  await sites.part(a, b);
  await clock.advance(5500);
  const left = accounts.size;
  assert.ok(left > 0 && left < 80, `${left} are left`);
  await clock.advance(10_000);
  assert.equal(accounts.size, left);
  sites.network.heal(a.address, b.address);
  await sites.until('all are dropped', () => accounts.size === 0);
});

test('no password of a database changes without the write lease, whoever asks', async () => {
  const sites = new Sites();
  const database = new AclServer();
  database.users.set('app', 'first');
  sites.outside = { ...sites.outside, databases: database };
  const [a, b] = [await sites.add('a', { writeLease: LEASE }), await sites.add('b')];
  await a.write('sys/mounts/db', { type: 'database' });
  await a.write('db/config/cache', CONNECTION);
  await a.write('db/static-roles/app', { db_name: 'cache', username: 'app', rotation_period: 20 });
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.part(a, b);
  const password = (await a.read('db/static-creds/app')).text('data.password');
  const before = new Map(database.users);
  await sites.env.clock.advance(30_000);
  const overdue = await sites.settle(a.read('db/static-creds/app'));
  assert.equal(overdue.text('data.password'), password);
  for (const path of ['db/rotate-role/app', 'db/rotate-root/cache'])
    assert.equal((await sites.settle(a.send('update', path))).status, 503, path);
  assert.deepEqual(database.users, before);
  assert.equal((await a.read('db/status/cache')).at('data.connected'), true);
});

test('nothing in a directory changes without the write lease, not even for a check-in', async () => {
  const sites = new Sites();
  const directory = new MemoryDirectory('lent');
  sites.outside = { ...sites.outside, directories: directory };
  const [a, b] = [await sites.add('a', { writeLease: LEASE }), await sites.add('b')];
  await a.write('sys/mounts/ldap', { type: 'ldap' });
  await a.write('ldap/config', CONFIG);
  await a.write('ldap/library/pool', { service_account_names: 'lent', ttl: 20 });
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  await sites.settle(a.write('ldap/library/pool/check-out'));
  await sites.part(a, b);
  let changes = 0;
  directory.beforeChange = () => changes++;
  await sites.env.clock.advance(30_000);
  for (const path of ['ldap/rotate-root', 'ldap/library/pool/check-in'])
    assert.equal((await sites.settle(a.send('update', path))).status, 503, path);
  assert.equal(changes, 0);
});

test('with stop_reads a primary without its lease serves operators only, until it has it again', async () => {
  const { sites, a, b, clock } = await Sites.pair({ writeLease: { ...LEASE, stopsReads: true } });
  await a.write('kv/data/x', { data: { v: 1 } });
  await sites.part(a, b);
  await clock.advance(5000);
  for (const [operation, path, body] of [
    ['read', 'kv/data/x', {}],
    ['list', 'kv/metadata/', {}],
    ['read', 'auth/token/lookup-self', {}],
    ['read', 'sys/policies/acl/default', {}],
    ['update', 'auth/token/create', { type: 'batch', policies: ['default'] }],
  ] as const) {
    const answer = await a.send(operation, path, body);
    assert.deepEqual([answer.status, answer.at('errors')], [503, [OUT_OF_SERVICE]], path);
  }
  const health = await a.read('sys/health');
  assert.deepEqual([health.status, health.at('write_lease_lapsed')], [503, true]);
  assert.deepEqual(
    [await a.status('write_lease.state'), await a.status('write_lease.stop_reads')],
    ['lapsed', true],
  );

  await sites.enable(a, await sites.add('c'));
  assert.deepEqual([(await a.read('kv/data/x')).status, (await a.read('sys/health')).status], [200, 200]);
  sites.network.cut(a.address, 'c.test:8201');
  await clock.advance(5000);
  assert.equal((await a.read('kv/data/x')).status, 503);
  await a.write(`${DR}/safety/suspend`);
  assert.equal((await a.read('kv/data/x')).status, 200);
});
