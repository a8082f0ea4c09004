/** What a cluster does about users and passwords whose WAL entries never reached it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putSecretLease, type SecretLease } from '../../../model/leases/lease.ts';
import { leaseKey } from '../../../model/tokens/keys.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { CONNECTION, databaseWorld } from '../../../testing/backends/database.ts';

const STATIC = { db_name: 'cache', username: 'app', rotation_period: '1h' };

test('users without a lease, or with half of one, live as long as their roles say; those of others stay', async () => {
  const { server, disk, must, write, read, promote } = await databaseWorld();
  await write('roles/patient-reader', { db_name: 'cache', default_ttl: 1000 });
  const known = await read('creds/reader');
  let copy = disk;
  server.afterChange = () => {
    copy = disk.clone();
  };
  const users = [
    known,
    await read('creds/reader'),
    await read('creds/reader'),
    await read('creds/patient-reader'),
  ];
  await must('update', 'sys/mounts/other', { type: 'database' });
  await must('update', 'other/config/cache', CONNECTION);
  await must('update', 'other/roles/reader', { db_name: 'cache' });
  await must('read', 'other/creds/reader');
  const promoted = await promote(copy);
  const alive = () => users.map((user) => server.letsIn(user));
  await promoted.pass(6);
  assert.equal((await promoted.read('status/cache'))['recovered_users'], 3);
  await promoted.pass(93);
  assert.deepEqual(alive(), [true, true, true, true]);
  await promoted.pass(2);
  assert.deepEqual(alive(), [false, false, false, true]);
  await promoted.pass(900);
  assert.deepEqual([alive().includes(true), server.users.size], [false, 3]);
});

test('the search waits for an unreachable database, and finds users that the former primary creates after the promotion', async () => {
  const { server, disk, read, promote } = await databaseWorld();
  const promoted = await promote(disk.clone());
  server.isAway = true;
  await promoted.pass(600);
  assert.partialDeepStrictEqual(await promoted.read('status/cache'), {
    connected: false,
    search_error: 'cache.test is away',
  });
  server.isAway = false;
  await promoted.pass(60);
  const late = await read('creds/reader');
  await promoted.pass(3600);
  assert.ok(server.letsIn(late));
  await promoted.pass(100);
  assert.equal(server.letsIn(late), false);
});

test('lost rotations lock nobody out, and the password that applications hold stays', async () => {
  const { server, disk, write, read, promote } = await databaseWorld();
  await write('static-roles/app', STATIC);
  const copy = disk.clone();
  for (let round = 0; round < 20; round++) await write('rotate-root/cache');
  await write('rotate-role/app');
  const { password } = await read('static-creds/app');
  const promoted = await promote(copy);
  assert.equal((await promoted.read('static-creds/app'))['password'], password);
  assert.ok(server.letsIn(await promoted.read('creds/reader')));
});

test('after many lost rotations a static user gets a password that works, and none that it had', async () => {
  const { server, disk, write, read, promote } = await databaseWorld();
  await write('static-roles/app', STATIC);
  const copy = disk.clone();
  const former = [];
  for (let round = 0; round < 10; round++) {
    former.push(await read('static-creds/app'));
    await write('rotate-role/app');
  }
  assert.ok(server.letsIn(await (await promote(copy)).read('static-creds/app')));
  assert.deepEqual(
    former.filter((credentials) => server.letsIn(credentials)),
    [],
  );
});

test('a failover that lost nothing changes no password', async () => {
  const { server, disk, write, promote } = await databaseWorld();
  await write('static-roles/app', STATIC);
  const before = new Map(server.users);
  await (await promote(disk.clone())).pass(6);
  assert.deepEqual(server.users, before);
});

test('a crash between a database command and its commit loses no password, leaks no user and reuses no name', async () => {
  const { server, disk, call, write, read, restart } = await databaseWorld({
    username_template: '{{random 8}}',
  });
  await write('static-roles/app', STATIC);
  const first = await read('creds/reader');
  for (const path of ['creds/reader', 'rotate-role/app', 'rotate-root/cache']) {
    server.losesNextAnswer();
    assert.equal((await call(path.startsWith('creds') ? 'read' : 'update', `database/${path}`)).status, 500);
  }
  const next = await restart(disk.clone());
  assert.ok(server.letsIn(await next.read('static-creds/app')));
  const second = await next.read('creds/reader');
  assert.equal(server.users.size, 5);
  await next.pass(62);
  assert.deepEqual([...server.users.keys()], ['engine', 'app', first['username'], second['username']]);
});

test('a wrong password is searched for at most once in five minutes, and appears in no error', async () => {
  const { server, call } = await databaseWorld({ password: 'mistyped', verify_connection: false });
  assert.match(JSON.stringify((await call('read', 'database/creds/reader')).json), /WRONGPASS \[password\]/);
  const before = server.failedLogins;
  await call('read', 'database/creds/reader');
  assert.equal(server.failedLogins, before + 1);
});

test('a user whose lease is put back and renewed outlasts the lease that the search gave it', async () => {
  const { vault, server, disk, must, promote } = await databaseWorld();
  const copy = disk.clone();
  const { lease_id } = await must('read', 'database/creds/reader');
  const lease = await vault.core.store.read((tx) => getJson<SecretLease>(tx, leaseKey(String(lease_id))));
  const promoted = await promote(copy);
  await promoted.pass(6);
  await promoted.vault.core.store.transact(async (tx) => putSecretLease(tx, lease ?? assert.fail()));
  await promoted.must('update', 'sys/leases/renew', { lease_id, increment: 500 });
  await promoted.pass(499);
  assert.equal(server.users.size, 3);
  await promoted.pass(2);
  assert.equal(server.users.size, 2);
});

test('a search that runs out of time resumes where it stopped', async () => {
  const { disk, read, promote } = await databaseWorld();
  const copy = disk.clone();
  await Promise.all(Array.from({ length: 130 }, () => read('creds/reader')));
  const promoted = await promote(copy);
  const { clock, metrics } = promoted.env;
  const { monotonic } = clock;
  // Each user that is found takes a second.
  clock.monotonic = () => monotonic() + 1000 * (metrics.value('holdfast.database.recovered_users') ?? 0);
  await clock.advance(8000);
  assert.equal((await promoted.read('status/cache'))['recovered_users'], 130);
});
