/** Local data below shared objects that a restore or a promotion loses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createScope } from '../../../base/scope.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import { expireTombstones, TOMBSTONES } from '../../../model/mounts/tombstones.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { accepts, addDrSecondary, restore, statusOf } from '../../../testing/performance/steps.ts';
import { Regions } from '../../../testing/regions.ts';
import { PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { entriesOf, Team } from '../../../testing/teams.ts';
import { snapshotOf } from '../../testing/snapshot.ts';

const RETAINED = `${PERFORMANCE}/retained`;
const FILTER = `${PERFORMANCE}/primary/paths-filter/b`;

const retained = async (site: Site) =>
  (await site.read(RETAINED)).rows('data.retained', 'kind', 'path').toSorted();
const localData = async (site: Site) =>
  [...(await entriesOf(site)).keys()].filter((key) =>
    /^local\/(?:logical|core\/(?:retained|mount-departures)|token\/suspended)\/|^local\/auth\/.*\/secret-id\//.test(
      key,
    ),
  );

/** The secondary has local data below a namespace, two mounts and a role, which are newer than the snapshot `early`. */
async function populated(allowed?: readonly string[]) {
  const set = await Regions.joined((primary) => primary.write('sys/auth/early', { type: 'approle' }));
  const { regions, a, b, clock } = set;
  const early = await snapshotOf(a.vault.core);
  await a.write('sys/namespaces/team');
  await a.write('sys/mounts/accounts', { type: 'accounts' });
  await a.write('sys/auth/late', { type: 'approle' });
  for (const path of ['early', 'late'])
    await a.write(`auth/${path}/role/app`, { role_id: 'app', local_secret_ids: true });
  if (allowed) await a.write(FILTER, { mode: 'allow', paths: allowed });
  await regions.inStep(a, b);
  await b.write('team/sys/mounts/here', { type: 'kv', local: true });
  await b.write('team/here/x', { v: 'only copy' });
  for (const path of ['early', 'late'])
    await b.write(`auth/${path}/role/app/custom-secret-id`, { secret_id: 's' });
  const login = async (path: string) =>
    (await regions.settle(b.write(`auth/${path}/login`, { role_id: 'app', secret_id: 's' }))).text(
      'auth.client_token',
    );
  const ofTeam = async () =>
    (await b.write('team/auth/token/create', { policies: ['default'] })).text('auth.client_token');
  const tokens = [await login('late'), await ofTeam(), await login('late'), await ofTeam()];
  const lease_id = (await b.read('accounts/creds/app')).text('lease_id');
  const follow = async () => {
    await clock.advance(3000);
    await regions.inStep(a, b);
    await clock.advance(3000);
  };
  return {
    ...set,
    early,
    tokens,
    lease_id,
    login,
    follow,
    working: () => Promise.all(tokens.map((token) => accepts(b, token))),
  };
}

for (const allowed of [undefined, ['team/', 'accounts/', 'auth/early/', 'auth/late/']]) {
  test(`what a restore orphans on a secondary${allowed ? ' with an allow list' : ''} is retained, and returns with the next`, async () => {
    const { regions, a, b, early, tokens, lease_id, login, follow, working } = await populated(allowed);
    const late = await snapshotOf(a.vault.core);
    await restore(regions, a, early);
    await follow();
    await b.restart();
    await regions.settle(b.write('sys/unseal', { key: a.keys.unseal }));
    await follow();
    assert.deepEqual(await retained(b), [
      'local-mount team/here/',
      'mount-data accounts/',
      'mount-data auth/late/',
      'mount-data team/auth/token/',
      'secret-ids auth/early/',
    ]);
    const readiness = JSON.stringify((await b.read(`${PERFORMANCE}/verdict`)).json);
    assert.match(readiness, /retains a local mount/);
    assert.doesNotMatch(readiness, /team\//);
    assert.deepEqual(await working(), [false, false, false, false]);
    assert.match((await b.send('update', 'sys/leases/renew', { lease_id })).text('errors'), /is absent/);
    for (const token of tokens.slice(2)) await b.write('auth/token/revoke', { token });

    await restore(regions, a, late);
    await follow();
    if (allowed) await a.write(FILTER, { mode: 'allow', paths: allowed });
    await follow();
    assert.deepEqual(await working(), [true, true, false, false]);
    assert.equal((await b.read('team/here/x')).at('data.v'), 'only copy');
    for (const path of ['early', 'late']) await login(path);
    await regions.settle(b.write('sys/leases/renew', { lease_id }));
    assert.deepEqual(
      (await retained(b)).filter((row) => row.includes('mount')),
      [],
    );
  });
}

test('a name that is used again reaches nothing retained, and an operator discards it', async () => {
  const { regions, a, b, clock, early, follow } = await populated();
  await b.write('team/sys/mounts/db', { type: 'accounts', local: true });
  const lease_id = (await b.read('team/db/creds/app')).text('lease_id');
  await b.write('team/sys/auth/own', { type: 'approle', local: true });
  await b.write('team/auth/own/role/app', { role_id: 'app' });
  for (let n = 0; n < 6; n++)
    await b.send('update', 'team/auth/own/login', { role_id: 'app', secret_id: 'wrong' });
  await restore(regions, a, early);
  await follow();
  await Team.create(a, 'team');
  for (const path of ['sys/mounts/accounts', 'team/sys/mounts/db']) await a.write(path, { type: 'accounts' });
  await regions.inStep(a, b);
  const team = new Team(b, 'team');
  assert.deepEqual(
    [(await team.read('here/x')).status, await team.keys('sys/leases/lookup')],
    [404, undefined],
  );
  for (const verb of ['lookup', 'renew', 'revoke'])
    assert.match(
      (await team.send('update', `sys/leases/${verb}`, { lease_id })).text('errors'),
      /another namespace/,
    );
  assert.deepEqual(
    [
      (await b.read('sys/locked-users')).at('data.total'),
      (await team.read('sys/locked-users')).at('data.total'),
    ],
    [1, 0],
  );
  await team.write('sys/leases/revoke-force/db');
  for (const path of ['sys/mounts/accounts', 'sys/namespaces/team']) await a.send('delete', path);
  await follow();
  assert.equal(regions.accounts.accounts.size, 2);
  await regions.settle(b.write('sys/leases/revoke', { lease_id }));
  assert.equal(regions.accounts.accounts.size, 1);

  await clock.advance(60_000);
  for (const id of (await b.read(RETAINED)).rows('data.retained', 'id'))
    assert.equal((await b.send('delete', `${RETAINED}/${id}`)).status, 202);
  await clock.advance(62_000);
  assert.deepEqual([await localData(b), regions.accounts.accounts.size], [[], 0]);
  assert.equal((await b.send('delete', `${RETAINED}/unknown`)).status, 404);
});

for (const evidence of ['tombstones', 'the stream of a primary without tombstones']) {
  test(`a secondary that was away learns of deletions from ${evidence}`, async () => {
    const { regions, a, b, clock, follow, working } = await populated();
    const { store, barrier, env } = a.vault.core;
    regions.network.cut(a.address, b.address);
    for (const path of ['namespaces/team', 'mounts/accounts', 'auth/late', 'auth/early'])
      await a.send('delete', `sys/${path}`);
    await clock.advance(2000);
    for (const days of [0, evidence === 'tombstones' ? 89 : 91]) {
      const later = { now: () => clock.now() + days * 86_400_000, monotonic: () => clock.monotonic() };
      await expireTombstones(store, { ...env, clock: later }, createScope().signal);
    }
    assert.equal((await store.read((tx) => tx.list(TOMBSTONES))).length, evidence === 'tombstones' ? 4 : 0);
    if (evidence === 'tombstones') await barrier.ledger.truncateBefore(barrier.ledger.head().index + 1);
    regions.network.heal(a.address, b.address);
    await follow();
    assert.deepEqual(
      [await localData(b), regions.accounts.accounts.size, await working()],
      [[], 0, [false, false, false, false]],
    );
  });
}

test('a local mount survives a promotion that loses its namespace, and serves after put-back', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  await a.write('sys/namespaces/earlier');
  await regions.separate(a, b);
  await a.write('sys/namespaces/team');
  await a.write('sys/remount', { from: 'kv', to: 'team/kv' });
  await a.write('team/sys/mounts/here', { type: 'kv', local: true });
  await a.write('team/here/x', { v: 1 });
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  regions.network.heal(a.address, b.address);
  await regions.until('a is fenced', async () => Boolean(await statusOf(a, 'fenced')));
  await regions.follow(b, a);
  await clock.advance(3000);
  assert.deepEqual(await retained(a), ['local-mount team/here/']);
  const set = `${PERFORMANCE}/put-back/${(await a.read(`${PERFORMANCE}/stranded`)).text('data.sets.0.id')}`;
  const move = (await regions.settle(b.read(set)))
    .rows('data.writes', 'path', 'cas')
    .find((row) => row.startsWith('sys/remount '));
  const alone = await regions.settle(
    b.write(set, { paths: ['sys/remount'], cas: { 'sys/remount': move?.split(' ')[1] } }),
  );
  assert.match(alone.text('data.results.0.reason'), /put back sys\/namespaces\/team first/);
  assert.match(
    (await regions.settle(b.write(set, { all: true }))).text('warnings'),
    /retained the local mounts/,
  );
  await regions.inStep(b, a);
  assert.equal((await a.read('team/here/x')).at('data.v'), 1);
});

test('an unfinished disable that a promotion loses does not delete the local data of the returned mount', async () => {
  const { regions, a, b, clock } = await Regions.joined((primary) =>
    primary.write('sys/mounts/db', { type: 'accounts' }),
  );
  const key = `local/logical/${(await a.read('sys/mounts/db')).text('data.uuid')}/user`;
  await a.read('db/creds/app');
  regions.network.cut(a.address, b.address);
  regions.accounts.behave = () => 'refuses';
  await regions.settle(a.send('delete', 'sys/mounts/db'));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`));
  regions.network.heal(a.address, b.address);
  await regions.until('a is fenced', async () => Boolean(await statusOf(a, 'fenced')));
  await regions.follow(b, a);
  await a.vault.core.store.transact(async (tx) => putJson(tx, key, 'new'));
  regions.accounts.behave = () => 'obeys';
  await regions.settle(a.write('sys/leases/revoke-prefix/db'));
  await clock.advance(3000);
  assert.deepEqual(await localData(a), [key]);
});

test('the local aliases of a lost entity return with it, unless they were discarded', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  const early = await snapshotOf(a.vault.core);
  const canonical_id = (await a.write('identity/entity', { name: 'ann' })).text('data.id');
  await regions.inStep(a, b);
  await b.write('sys/auth/here', { type: 'userpass', local: true });
  const mount_accessor = (await b.read('sys/auth/here')).text('data.accessor');
  await regions.settle(b.write('identity/entity-alias', { name: 'ann', canonical_id, mount_accessor }));
  const late = await snapshotOf(a.vault.core);
  const { store, mounts } = b.vault.core;
  const cleanUp = async () => {
    await clock.advance(2000);
    await regions.inStep(a, b);
    mounts.wakeJobs((await store.read((tx) => mountAt(tx, 'mounts', 'identity/'))) ?? assert.fail());
    await clock.advance(100);
  };
  for (const names of [['ann'], []]) {
    await restore(regions, a, early);
    await cleanUp();
    assert.deepEqual(await retained(b), ['aliases identity/']);
    if (names.length === 0)
      await b.send('delete', `${RETAINED}/${(await b.read(RETAINED)).text('data.retained.0.id')}`);
    await cleanUp();
    await restore(regions, a, late);
    await cleanUp();
    assert.deepEqual(
      [(await b.read('identity/entity/name/ann')).rows('data.aliases', 'name'), await retained(b)],
      [names, []],
    );
  }
});

/** Runs `lost` while the DR secondary of `a` is away, and fails over to that. */
async function failOver(
  { regions, a, b, clock }: Awaited<ReturnType<typeof Regions.joined>>,
  lost: () => Promise<unknown>,
) {
  const spare = await addDrSecondary(regions, a, 'spare');
  await clock.advance(2000);
  await regions.part(a, spare);
  await lost();
  await regions.separate(a, b);
  regions.network.reset(a.address, b.address);
  await regions.settle(spare.operate('promote', { force: true }));
  await regions.inStep(spare, b);
  await clock.advance(3000);
  return spare;
}

test('a filter that narrows only because its deletion was lost deletes no local data', async () => {
  const set = await Regions.joined(async (primary) => {
    await primary.write('sys/mounts/db', { type: 'accounts' });
    await primary.write(FILTER, { mode: 'deny', paths: 'db/' });
  });
  const { regions, a, b } = set;
  await failOver(set, async () => {
    await a.send('delete', FILTER);
    await regions.until('db/ arrives', async () => (await b.read('db/creds/app')).status === 200);
  });
  assert.deepEqual([await retained(b), regions.accounts.accounts.size], [['mount-data db/'], 1]);
});

test('the data of a lost mount is stranded under an allow list too, and outlasts a purge and a reconnection', async () => {
  const set = await Regions.joined(async (primary) => {
    await primary.write('sys/namespaces/team');
    await primary.write(FILTER, { mode: 'allow', paths: 'team/' });
  });
  const { regions, a, b, clock } = set;
  const spare = await failOver(set, async () => {
    await a.write('team/sys/mounts/new', { type: 'kv' });
    await a.write('team/new/x', { v: 1 });
    await regions.until('it arrives', async () => (await b.read('team/new/x')).status === 200);
  });
  regions.network.reset(spare.address, b.address);
  await clock.advance(15_000);
  const id = (await b.read(`${PERFORMANCE}/stranded`)).text('data.sets.0.id');
  await regions.settle(spare.write(`${PERFORMANCE}/put-back/${id}`, { all: true }));
  assert.equal((await spare.read('team/new/x')).at('data.v'), 1);
});

test('retained leases do not use up the quota of a namespace with the same name', async () => {
  const { regions, a, b, early, follow } = await populated();
  await restore(regions, a, early);
  await follow();
  await a.write('sys/namespaces/team');
  await a.write('team/sys/quotas/lease-count/all', { max_leases: 1 });
  await regions.inStep(a, b);
  const create = async () =>
    (await b.send('update', 'team/auth/token/create', { policies: ['default'] })).status;
  assert.deepEqual([await create(), await create()], [200, 429]);
});
