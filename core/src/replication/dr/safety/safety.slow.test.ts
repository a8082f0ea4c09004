/** Tests synchronous mode and the write lease, with complete servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

const LEASE = { writeLease: { secondaries: 1, ttlMs: 4000 } };

const put = (site: Site, name = 'x') => site.send('update', `kv/data/${name}`, { data: { v: 1 } });
const head = (site: Site) => site.vault.core.barrier.ledger.head().index;

test('with the durability local a write waits for no secondary, and has no header', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 0 });
  sites.network.hold(a.address, b.address);
  const { status, durability } = await put(a);
  assert.deepEqual([status, durability], [200, undefined]);
  assert.deepEqual([await a.status('durability'), await a.status('write_lease')], [undefined, undefined]);
  assert.equal((await a.send('update', `${DR}/safety/suspend`)).status, 400);
});

test('a synchronous write is acknowledged by a secondary, in doubt if that is silent, and refused without one', async () => {
  const { sites, a, b, clock } = await Sites.pair({ durability: 1, durabilityTimeoutMs: 500 });
  assert.equal((await put(a)).durability, 'remote:1');
  assert.equal(head(b), head(a));
  const token = (await a.write('auth/token/create')).text('auth.client_token');
  const counted = (await a.write('auth/token/create', { num_uses: 3 })).text('auth.client_token');

  sites.network.hold(a.address, b.address);
  for (const attempt of ['first', 'repeated']) {
    const revoked = await sites.settle(a.send('update', 'auth/token/revoke', { token }));
    assert.equal(revoked.status, 504, attempt);
    assert.match(revoked.text('errors'), /0 of 1 secondaries confirmed/);
  }
  assert.equal(sites.env.metrics.value('vault.replication.dr.writes_unconfirmed'), 2);

  sites.network.cut(a.address, b.address);
  await clock.advance(1);
  const before = head(a);
  assert.match((await sites.settle(put(a))).text('errors'), /too few secondaries.*Nothing was written/);
  assert.equal((await a.send('read', 'kv/data/x', {}, counted)).status, 503);
  assert.equal(head(a), before);
  assert.equal(await a.status('durability.state'), 'blocked');
  assert.equal((await a.read('kv/data/x')).status, 200);
  await a.write('sys/capabilities-self', { paths: ['kv'] });
  await a.write('auth/token/create', { type: 'batch', policies: ['default'] });
});

test('a mount has a durability of its own, which its leases share', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 0, durabilityTimeoutMs: 200 });
  for (const durability of ['remote:0', 'remote', 'remote:1.5', 'remote:129', 'yes']) {
    assert.equal(
      (await a.send('update', 'sys/mounts/accounts/tune', { durability })).status,
      400,
      durability,
    );
  }
  await a.write('sys/mounts/accounts/tune', { durability: ' Remote:1 ' });
  await a.write('sys/mounts/two', { type: 'kv', config: { durability: 'remote:2' } });
  assert.equal((await a.read('sys/mounts/accounts/tune')).at('data.durability'), 'remote:1');
  await a.write('sys/remount', { from: 'two', to: 'team/two' });
  const listed = async () => (await a.read(`${DR}/safety`)).rows('data.mounts', 'path', 'durability');
  assert.deepEqual(await listed(), ['team/two/ remote:2', 'accounts/ remote:1']);
  const made = await a.read('accounts/creds/app');
  assert.equal(made.durability, 'remote:1');
  assert.equal(
    (await a.write('sys/leases/revoke', { lease_id: made.at('lease_id') })).durability,
    'remote:1',
  );

  sites.network.hold(a.address, b.address);
  assert.equal((await put(a)).status, 200);
  assert.equal((await sites.settle(a.read('accounts/creds/app'))).status, 504);
  assert.equal(sites.accounts.accounts.size, 0, 'no account is made before a secondary knows of it');
  await a.write('sys/mounts/accounts/tune', { durability: 'system' });
  await a.send('delete', 'sys/mounts/team/two');
  assert.deepEqual(await listed(), []);
});

test('remote:2 needs two clusters, and not one under two ids', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 2 });
  await sites.rejoin(a, b);
  assert.equal((await sites.settle(put(a))).status, 503);
  await sites.enable(a, await sites.add('c'));
  assert.equal((await put(a)).durability, 'remote:2');
});

test('a suspension shows in every response, and ends when the secondary has disconnected and reconnected', async () => {
  const { sites, a, b, clock } = await Sites.pair({ durability: 1, ...LEASE });
  await a.write(`${DR}/safety/suspend`);
  await clock.advance(6000);
  await sites.part(a, b);
  await clock.advance(6000);
  assert.equal((await put(a)).durability, 'local; wanted=remote:1');
  assert.equal(await a.status('safety_suspended.reason'), 'operator');
  sites.network.heal(a.address, b.address);
  await sites.until('it ends', async () => (await a.status('safety_suspended')) === undefined);
  assert.equal((await put(a)).durability, 'remote:1');
});

test('a promotion suspends synchronous mode and says so, unless the configuration forbids it', async () => {
  for (const suspendOnPromotion of [true, false]) {
    const { sites, a, b } = await Sites.pair({ durability: 1, suspendOnPromotion });
    await sites.part(a, b);
    const promoted = await sites.settle(b.operate('promote'));
    assert.equal(/Synchronous mode is suspended/.test(promoted.text('warnings')), suspendOnPromotion);
    assert.equal((await sites.settle(put(b))).status, suspendOnPromotion ? 200 : 503);
    await sites.rejoin(b, a);
    assert.equal((await put(b)).durability, 'remote:1');
  }
});

test('a primary that is cut off has stopped writing and revoking when its restarted secondary serves', async () => {
  const { sites, a, b, clock } = await Sites.pair(LEASE);
  const lease = (await a.read('accounts/creds/app')).at('lease_id');
  await sites.part(a, b);
  assert.equal((await put(a)).status, 200);
  await b.restart();
  await b.write('sys/unseal', { key: b.keys.unseal });
  assert.ok(Number(await b.status('promotion_wait_ms')) >= LEASE.writeLease.ttlMs);
  await sites.settle(b.operate('promote'));
  assert.equal(await a.status('write_lease.state'), 'lapsed');
  assert.match((await sites.settle(put(a))).text('errors'), /write lease of this primary has lapsed/);
  assert.match(String(await a.status('verdict.summary')), /write lease has lapsed/);
  assert.equal(await b.status('write_lease.state'), 'unneeded');
  await b.write('sys/leases/renew', { lease_id: lease, increment: 300 });
  await clock.advance(70_000);
  assert.equal(sites.accounts.accounts.size, 1);
});

test('a lapsed lease comes back with its secondary, and a demotion ends it at once', async () => {
  const { sites, a, b, clock } = await Sites.pair(LEASE);
  await a.send('delete', 'sys/mounts/accounts');
  await sites.part(a, b);
  assert.match(String(await b.status('verdict.summary')), /A manual failover waits/);
  await clock.advance(10_000);
  assert.match((await a.read(`${DR}/events`)).rows('data.events', 'kind').join(), /writes-blocked/);
  await sites.reconnect(a, b);
  assert.equal((await put(a)).status, 200);
  await sites.settle(a.write(`${DR}/primary/demote`));
  assert.equal(await b.status('promotion_wait_ms'), undefined);
});

test('a primary needs no lease of a secondary that was revoked', async () => {
  const { sites, a, b, clock } = await Sites.pair(LEASE);
  await sites.part(a, b);
  await clock.advance(5000);
  await a.write(`${DR}/primary/revoke-secondary`, { id: 'b' });
  assert.equal((await put(a)).status, 200);
});

test('the first write after a switchover is synchronous', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 1, ...LEASE });
  // No release serves this engine, which would stop a switchover.
  await a.send('delete', 'sys/mounts/accounts');
  await b.vault.core.replication.storeOperationToken('operation');
  await sites.settle(b.write(`${DR}/switchover`, {}, 'operation'));
  assert.equal((await sites.settle(put(b))).durability, 'remote:1');
});

test('an import into a synchronous mount waits, and so does the revocation of a prefix above it', async () => {
  const { sites, a, b } = await Sites.pair({ durabilityTimeoutMs: 200 });
  await a.write('sys/mounts/kv/tune', { durability: 'remote:1' });
  await a.write('sys/mounts/team/accounts', { type: 'accounts', config: { durability: 'remote:1' } });
  await a.read('team/accounts/creds/app');
  sites.network.hold(a.address, b.address);
  const statusOf = async (path: string, body = {}) =>
    (await sites.settle(a.send('update', path, body))).status;
  const statuses = [
    await statusOf('sys/import/secret', { mount: '/kv/', path: 'x', metadata: {} }),
    await statusOf('sys/leases/revoke-prefix/team'),
    await statusOf('sys/leases/revoke-prefix/tea'),
  ];
  assert.deepEqual(statuses, [504, 504, 204]);
});

test('the report of a failover mentions a suspension or refused writes, while they last', async () => {
  for (const suspendOnPromotion of [true, false]) {
    const { sites, a, b } = await Sites.pair({ durability: 1, suspendOnPromotion });
    await a.send('delete', 'sys/mounts/accounts');
    await sites.part(a, b);
    await b.vault.core.replication.storeOperationToken('operation');
    const report = await sites.settle(b.write(`${DR}/failover`, {}, 'operation'));
    const advice = suspendOnPromotion ? /Synchronous mode is suspended/ : /refuses .* safety -suspend/;
    assert.match(report.text('data.next'), advice);
    await sites.rejoin(b, a);
    assert.doesNotMatch((await b.read(`${DR}/reports/latest`)).text('data.next'), advice);
  }
});

test('a suspension spares a mount that has its secondaries, and those that it does not name', async () => {
  const { sites, a, b } = await Sites.pair({ durability: 1 });
  await a.write('sys/mounts/two', { type: 'kv', config: { durability: 'remote:2' } });
  await a.write(`${DR}/safety/suspend`);
  assert.equal((await a.write('two/x', { v: 1 })).durability, 'local; wanted=remote:2');
  assert.equal((await put(a)).durability, 'remote:1');

  await sites.part(a, b);
  assert.equal((await a.send('update', `${DR}/safety/suspend`, { mounts: 'kv/data' })).status, 400);
  const suspended = await a.write(`${DR}/safety/suspend`, { mounts: [' /kv'] });
  assert.deepEqual(suspended.at('data.suspended_mounts'), ['kv/']);
  assert.equal((await put(a)).durability, 'local; wanted=remote:1');
  assert.equal((await sites.settle(a.send('update', 'two/x', { v: 2 }))).status, 503);
  assert.match(String(await a.status('verdict.summary')), /refuses synchronous writes/);
  assert.equal(await a.status('durability.state'), 'blocked');

  const more = await a.write(`${DR}/safety/suspend`, { mounts: ['two'] });
  assert.deepEqual(more.at('data.suspended_mounts'), ['kv/', 'two/']);
  assert.equal((await put(a)).durability, 'local; wanted=remote:1');
  const all = await a.write(`${DR}/safety/suspend`);
  assert.deepEqual([all.at('data.suspended_mounts'), all.at('data.durability.state')], [[], 'suspended']);
});

test('the revocation of a token is as durable as the mounts that issue credentials, unless token/ says local', async () => {
  const { a } = await Sites.pair({ durability: 0 });
  const revoked = async () => {
    const token = (await a.write('auth/token/create')).text('auth.client_token');
    const first = await a.write('auth/token/revoke', { token });
    assert.equal((await a.write('auth/token/revoke', { token })).durability, first.durability);
    return first.durability;
  };
  for (const mount of ['kv', 'accounts'])
    await a.write(`sys/mounts/${mount}/tune`, { durability: 'remote:1' });
  assert.equal(await revoked(), undefined);
  await a.read('accounts/creds/app');
  assert.equal(await revoked(), 'remote:1');
  await a.write('sys/mounts/accounts/tune', { durability: 'system' });
  await a.write('sys/auth/people', { type: 'userpass', config: { durability: 'remote:1' } });
  assert.equal(await revoked(), 'remote:1');
  await a.write('sys/auth/token/tune', { durability: 'local' });
  assert.equal(await revoked(), 'local');
});
