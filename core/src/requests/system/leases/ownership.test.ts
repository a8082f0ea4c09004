/** Leases belong to a namespace ID and a mount UUID, whatever happens to their paths. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SecretLease } from '../../../model/leases/lease.ts';
import { leaseKey } from '../../../model/tokens/keys.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site, Sites } from '../../../testing/sites.ts';
import { Team } from '../../../testing/teams.ts';

const keysBelow = (site: Site, prefix: string) => site.vault.core.store.read((tx) => tx.scan(prefix, 10));

async function withLease() {
  const sites = new Sites();
  const site = await sites.add('a');
  const red = await Team.create(site, 'red');
  await site.write('sys/mounts/db', { type: 'accounts' });
  const lease_id = (await site.read('db/creds/app')).text('lease_id');
  const post = (path: string, body = {}) => sites.settle(site.send('update', path, body));
  return { site, red, lease_id, post, world: sites.accounts, clock: sites.env.clock };
}

test('a revocation that misses a live lease or token is refused, and one of an ended lease succeeds', async () => {
  const { site, red, lease_id, post, world } = await withLease();
  assert.equal((await red.send('update', 'sys/leases/revoke', { lease_id })).status, 400);
  assert.equal((await red.send('update', 'auth/token/revoke', { token: site.keys.root })).status, 403);
  assert.match((await post('sys/leases/revoke', { lease_id: 'db/creds/app' })).text('errors'), /is a prefix/);
  await red.write('sys/mounts/db', { type: 'accounts' });
  const ofRed = (await red.read('db/creds/app')).text('lease_id');
  assert.equal((await post(`sys/leases/revoke-force/${ofRed}`)).status, 400);
  assert.equal(world.accounts.size, 2);
  for (const id of [lease_id, lease_id, `red/${ofRed}`])
    assert.equal((await post('sys/leases/revoke', { lease_id: id })).status, 204);
  assert.equal(world.accounts.size, 0);
  assert.equal((await site.send('delete', 'sys/namespaces/red')).status, 204);
  assert.equal((await post('sys/leases/revoke', { lease_id: ofRed })).status, 204);
  assert.match((await site.send('delete', 'sys/namespaces/red')).headerWarnings, /nothing was deleted/);
});

test('a mount changes its namespace only after its secrets are revoked, also those of a former path', async () => {
  const { post, world } = await withLease();
  world.behave = () => 'refuses';
  assert.match((await post('sys/remount', { from: 'db', to: 'red/db' })).text('errors'), /was not moved/);
  assert.equal((await post('sys/remount', { from: 'db', to: 'other' })).status, 200);
  assert.equal((await post('sys/remount', { from: 'other', to: 'red/db' })).status, 400);
  world.behave = () => 'obeys';
  assert.deepEqual(
    [(await post('sys/remount', { from: 'other', to: 'red/db' })).status, world.accounts.size],
    [200, 0],
  );
});

test('an unrevoked lease stays with its moved mount, and keeps its storage through a disable', async () => {
  const { site, post, world, clock } = await withLease();
  world.behave = () => 'refuses';
  await post('sys/remount', { from: 'db', to: 'moved' });
  await post('sys/mounts/db', { type: 'accounts' });
  assert.equal((await post('sys/leases/revoke-prefix/moved/creds')).status, 400);
  await site.send('delete', 'sys/mounts/moved');
  await clock.advance(3000);
  assert.equal((await keysBelow(site, 'shared/core/mount-deletions/')).length, 1);
  world.behave = () => 'obeys';
  await clock.advance(15_000);
  const rows = [
    ...(await keysBelow(site, 'shared/core/mount-deletions/')),
    ...(await keysBelow(site, 'local/lease/left/')),
  ];
  assert.deepEqual([world.accounts.size, rows], [0, []]);
});

test('the ancestors of a filtered namespace manage its leases, and its siblings do not', async () => {
  const { regions, a, b } = await Regions.joined();
  for (const path of ['sys/namespaces/org', 'org/sys/namespaces/team', 'sys/namespaces/other'])
    await a.write(path);
  await regions.inStep(a, b);
  await b.write('org/team/sys/mounts/db', { type: 'accounts', local: true });
  const lease_id = (await b.read('org/team/db/creds/app')).text('lease_id');
  await b.read('org/team/db/creds/app');
  await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: 'org/team/' });
  await regions.inStep(a, b);
  assert.deepEqual(await new Team(b, 'org').keys('sys/leases/lookup'), ['team/']);
  assert.equal((await b.send('update', 'other/sys/leases/revoke', { lease_id })).status, 400);
  await regions.settle(b.write('sys/leases/revoke', { lease_id }));
  assert.equal(regions.accounts.accounts.size, 1);
  await regions.settle(b.write('org/sys/leases/revoke-prefix/team/db'));
  assert.equal(regions.accounts.accounts.size, 0);
});

for (const parent of ['', 'org/']) {
  test(`a local mount in "${parent}" hides a namespace of its name until it is moved, and keeps its leases`, async () => {
    const { regions, a, b, clock } = await Regions.joined((primary) => primary.write('sys/namespaces/org'));
    await b.write(`${parent}sys/mounts/pay/db`, { type: 'accounts', local: true });
    await a.write(`${parent}sys/namespaces/pay`);
    await a.write(`${parent}pay/sys/mounts/db`, { type: 'accounts' });
    await regions.inStep(a, b);
    const pay = new Team(b, `${parent}pay`);
    assert.equal((await pay.read('db/creds/app')).status, 404);
    assert.deepEqual((await b.read(`${PERFORMANCE}/status`)).rows('data.conflicts', 'kind'), ['namespace']);
    const lease_id = (await b.read(`${parent}pay/db/creds/app`)).text('lease_id');
    await a.send('delete', `${parent}pay/sys/mounts/db`);
    await clock.advance(3000);
    await regions.settle(b.write('sys/leases/renew', { lease_id }));

    regions.accounts.behave = () => 'refuses';
    await b.write(`${parent}sys/remount`, { from: 'pay/db', to: 'mine' });
    await pay.write('sys/leases/revoke-force/db');
    assert.equal(await pay.keys('sys/leases/lookup'), undefined);
    regions.accounts.behave = () => 'obeys';
    assert.match(
      (await regions.settle(b.write(`${parent}sys/leases/revoke-prefix/pay/db`))).headerWarnings,
      /only others/,
    );
    assert.equal(regions.accounts.accounts.size, 0);
  });
}

test('the revocation of a mount continues past many leases of another mount at its path, and leaves those alone', async () => {
  const { site, lease_id, post, world, clock } = await withLease();
  const { store } = site.vault.core;
  await store.transact(async (tx) => {
    const lease = (await getJson<SecretLease>(tx, leaseKey(lease_id))) ?? assert.fail();
    for (let n = 0; n < 1300; n++)
      putJson(tx, leaseKey(`db/a/${n}`), { ...lease, id: `db/a/${n}`, storage: 'local/logical/other/' });
  });
  world.behave = () => 'refuses';
  await site.send('delete', 'sys/mounts/db');
  await clock.advance(3000);
  assert.equal((await keysBelow(site, 'shared/core/mount-deletions/')).length, 1);
  const isLive = async (id: string) =>
    Number((await post('sys/leases/lookup', { lease_id: id })).at('data.ttl')) > 0;
  assert.deepEqual(
    [await isLive('db/a/0'), await isLive('db/a/999'), await isLive(lease_id)],
    [true, true, false],
  );
});
