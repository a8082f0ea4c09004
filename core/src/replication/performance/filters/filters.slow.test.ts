import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { filterKey, findFilter } from '../../../model/mounts/paths-filter.ts';
import { findMount } from '../../../model/mounts/table.ts';
import {
  data,
  FILTER,
  isOnDisk,
  mount,
  mounted,
  SECRET,
  withFilter,
} from '../../../testing/performance/filters.ts';
import { addDrSecondary, reopen, restore, statusOf } from '../../../testing/performance/steps.ts';
import { performanceStatus } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { LAYOUT_PAIRS, LAYOUTS } from '../../../testing/stores.ts';
import { snapshotOf } from '../../testing/snapshot.ts';

const errors = async (site: Site, path: string, body: Json) =>
  (await site.send('update', path, body)).text('errors');

test('the endpoints take both vocabularies, and refuse what they would not obey', async () => {
  const { a, b } = await withFilter();
  await a.write('sys/auth/people', { type: 'userpass' });
  assert.deepEqual(await data(a, `${FILTER}/x`), { mode: 'deny', paths: [] });
  await a.write('sys/replication/primary/mount-filter/x', {
    mode: 'blacklist',
    paths: 'eu, /auth/people/\r\n',
  });
  const paths = ['eu/', 'auth/people/'];
  assert.deepEqual(await data(a, `${FILTER}/x`), { mode: 'deny', paths });
  assert.deepEqual(await data(a, `${PERFORMANCE}/primary/mount-filter/x`), { mode: 'blacklist', paths });
  assert.deepEqual((await a.send('list', FILTER)).at('data.key_info'), { x: { mode: 'deny', paths } });
  assert.deepEqual(await data(a, `${PERFORMANCE}/primary/dynamic-filter/x`), {
    dynamic_filtered_mounts: paths.toSorted(),
    dynamic_filtered_namespaces: [],
  });
  for (const [body, refusal] of [
    [{ mode: 'deny', paths: 'us/' }, /no mount at "us\/"/],
    [{ mode: 'deny', paths: 'eu/team' }, /inside the mount "eu\/"/],
    [{ mode: 'deny', paths: 'cubbyhole' }, /system mount/],
    [{ mode: 'deny', paths: 'auth/token' }, /system mount/],
    [{ mode: 'block', paths: 'eu' }, /mode must be/],
    [{ mode: 'deny', path: 'eu' }, /"path" would be ignored/],
  ] as const) {
    assert.match(await errors(a, `${FILTER}/x`, body), refusal);
  }
  const dryRun = await a.write(`${FILTER}/x`, { paths: ['eu/'], dry_run: true });
  assert.deepEqual(dryRun.rows('data.added', 'path', 'type', 'entries'), ['eu/ kv 1']);
  assert.deepEqual(dryRun.rows('data.removed', 'path', 'entries'), ['kv/ 1']);
  assert.match(dryRun.text('warnings'), /^The secondary deletes its copy[^,]*, [^,]*$/);
  await mount(a, 'ca', { type: 'pki' });
  const ofPki = await a.write(`${FILTER}/x`, { mode: 'deny', paths: ['ca/'], dry_run: true });
  assert.match(ofPki.text('warnings.1'), /deletes the certificates that it issued from ca\/, and its CRL/);
  const lifted = await a.send('delete', `${FILTER}/x`, { dry_run: true });
  assert.deepEqual(lifted.rows('data.added', 'path'), paths.toSorted());
  assert.deepEqual(await data(a, `${FILTER}/x`), { mode: 'deny', paths });
  assert.match((await b.send('delete', `${FILTER}/x`)).text('errors'), /managed on the performance primary/);
  assert.equal((await a.send('delete', `${FILTER}/x`)).status, 204);
  assert.equal((await a.send('list', FILTER)).status, 404);
});

test('a filtered mount does not exist on the secondary, and none of its keys is sent', async () => {
  const { regions, a, b, clock, wasSent } = await withFilter({ mode: 'deny', paths: 'eu' });
  const read = await b.read(`eu/${SECRET}`);
  assert.deepEqual([read.status, read.at('errors')], [404, []]);
  assert.equal((await b.read('sys/internal/ui/mounts/eu/x')).status, 404);
  assert.deepEqual(await mounted(b), ['kv/']);
  assert.equal((await b.read('sys/internal/ui/mounts')).at('data.secret.eu/'), undefined);
  const dynamic = await b.read(`${PERFORMANCE}/secondary/dynamic-filter/b`);
  assert.deepEqual(dynamic.at('data.dynamic_filtered_mounts'), ['eu/']);
  await mount(b, 'eu', { local: true });
  await b.write('eu/mine', { value: 'local' });

  // The secondary gets all of this from the WAL, under the last filter and with a new token.
  await a.write(`${PERFORMANCE}/primary/revoke-secondary`, { id: 'b' });
  await a.write('sys/remount', { from: 'eu', to: 'moved' });
  await mount(a, 'eu');
  for (const path of ['eu', 'moved']) await a.write(`${path}/${SECRET}-2`, { value: 'eu' });
  assert.deepEqual(await data(a, `${FILTER}/b`), { mode: 'deny', paths: ['eu/', 'moved/'] });
  await a.send('delete', 'sys/mounts/moved');
  await clock.advance(2000);
  await a.write(`${FILTER}/b`, { mode: 'deny', paths: ['eu/', 'moved/'] });
  await regions.follow(a, b);
  assert.deepEqual([wasSent(SECRET), isOnDisk(b, SECRET)], [false, false]);
  assert.deepEqual(
    [wasSent('name-of-a-global-secret'), isOnDisk(b, 'name-of-a-global-secret')],
    [true, true],
  );
  assert.deepEqual(await data(b, 'eu/mine'), { value: 'local' }, 'a filter never hides a local mount');
});

test('an allow list passes system mounts and new mounts at its paths, but no mount that is moved there', async () => {
  const { regions, a, b, wasSent } = await withFilter({ paths: 'kv' });
  await b.write('cubbyhole/mine', { value: 'local' });
  assert.equal((await b.read('auth/token/lookup-self')).status, 200);
  await a.send('delete', 'sys/mounts/kv');
  for (const path of ['kv', 'other']) await mount(a, path);
  await regions.inStep(a, b);
  assert.deepEqual(await mounted(b), ['kv/']);
  await a.send('delete', 'sys/mounts/kv');
  await a.write('sys/remount', { from: 'eu', to: 'kv' });
  await regions.inStep(a, b);
  assert.deepEqual([await mounted(b), wasSent(SECRET)], [[], false]);
  assert.deepEqual(await data(a, `${FILTER}/b`), { mode: 'allow', paths: [] });
  await regions.env.clock.advance(3000);
  assert.equal(await statusOf(b, 'filter_purge'), undefined, 'a disabled mount starts no purge');
});

for (const layouts of LAYOUT_PAIRS)
  test(`what a filter takes away leaves the disks of the secondary and of its DR secondary, and can come back (${layouts})`, async () => {
    const { regions, a, b, clock } = await withFilter(undefined, layouts);
    const d = await regions.add('d');
    await regions.settle(b.write(`${DR}/primary/enable`));
    await regions.enable(b, d);
    await a.write(`eu/${SECRET}-2`, { value: 'streamed' });
    for (let n = 0; n < 40; n++) await a.write(`kv/${n}`, { value: 'x'.repeat(20_000) });
    await regions.inStep(a, b);
    await regions.inSync(b, d);
    assert.deepEqual([isOnDisk(b, SECRET), isOnDisk(d, SECRET)], [true, true]);
    await a.write(`${FILTER}/b`, { mode: 'deny', paths: 'eu' });
    await regions.inStep(a, b);
    assert.equal(await statusOf(b, 'filter_purge'), 'pending');
    await clock.advance(15_000);
    assert.deepEqual([isOnDisk(b, SECRET), isOnDisk(d, SECRET)], [false, false]);
    assert.equal(await statusOf(b, 'filter_purge'), b.volume.files.size > 0 ? 'erased' : 'deleted');

    const before = regions.network.bytesBetween(a.address, b.address);
    await a.send('delete', `${FILTER}/b`);
    await regions.until('the mount is back', async () => {
      assert.equal((await b.read('kv/1')).status, 200);
      return (await mounted(b)).includes('eu/');
    });
    assert.deepEqual((await b.send('list', 'eu')).at('data.keys'), [SECRET, `${SECRET}-2`]);
    assert.ok(regions.network.bytesBetween(a.address, b.address) - before < 20_000);
    await regions.inSync(b, d);
  });

for (const layout of LAYOUTS)
  test(`a purge outlasts a restart, and reaches stranded sets and a DR secondary that was away (${layout})`, async () => {
    const { regions, a, b, clock } = await withFilter(undefined, [layout]);
    const snapshot = await snapshotOf(b.vault.core);
    await a.write(`eu/${SECRET}-2`, { value: 'streamed' });
    await b.write('cubbyhole/name-of-a-stranded-write', { value: 'local' });
    await regions.inStep(a, b);
    const { ledger } = b.vault.core.barrier;
    await ledger.truncateBefore(ledger.head().index + 1);
    await restore(regions, b, snapshot);
    await regions.inStep(a, b);
    const d = await addDrSecondary(regions, b, 'd');
    await regions.part(b, d);
    await a.write(`${FILTER}/b`, { mode: 'deny', paths: 'eu' });
    await regions.inStep(a, b);
    await reopen(regions, b, b.keys.unseal);
    await clock.advance(40_000);
    assert.deepEqual([isOnDisk(b, SECRET), isOnDisk(b, 'name-of-a-stranded-write')], [false, true]);
    await regions.reconnect(b, d);
    await clock.advance(10_000);
    assert.equal(isOnDisk(d, SECRET), false);
  });

test('a promoted filtered secondary lacks exactly the filtered mounts, until it disables them', async () => {
  const { regions, a, b } = await withFilter({ paths: 'kv' });
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`));
  assert.match(await regions.settle(errors(b, `${PERFORMANCE}/secondary/promote`, {})), /paths filter/);
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  await mount(b, 'new');
  assert.deepEqual(await mounted(b), ['kv/', 'new/']);
  assert.match(await errors(b, 'sys/mounts/eu/below', { type: 'kv' }), /in use at eu\/, by a shared mount/);
  assert.deepEqual(await data(b, `${FILTER}/b`), { mode: 'allow', paths: ['kv/'] });
  const c = await regions.addRegion(b, 'c');
  await regions.follow(b, a);
  assert.deepEqual(await mounted(c), ['kv/', 'new/']);
  assert.deepEqual(await data(a, `eu/${SECRET}`), { value: 'eu' });

  const eu = (await a.vault.core.store.read((tx) => findMount(tx, 'eu/')))?.mount ?? assert.fail();
  await b.send('delete', 'sys/mounts/eu');
  await mount(b, 'eu');
  await regions.inStep(b, a);
  assert.deepEqual(await a.vault.core.store.read((tx) => tx.scan(mountPrefix(eu), 1)), []);
  assert.deepEqual(await mounted(a), ['eu/', 'kv/', 'new/']);
});

test('a primary whose mount table no longer fits a filter narrows it before it serves', async () => {
  const { regions, a, b, wasSent } = await withFilter({ mode: 'deny', paths: 'eu' });
  await a.vault.core.store.transact(async (tx) => {
    const ofOtherTable = { ...(await findFilter(tx, 'b')), mounts: { kind: 'except', uuids: ['other'] } };
    tx.put(filterKey('b'), Buffer.from(JSON.stringify(ofOtherTable)));
    regions.network.cut(a.address, b.address);
  });
  await a.restart();
  await regions.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  await regions.reunite(a, b);
  assert.equal(wasSent(SECRET), false);
});

test('a filter that a DR failover has lost is applied again at the rejoin', async () => {
  const { regions, a, b, clock } = await withFilter();
  const c = await regions.add('c');
  await regions.settle(a.write(`${DR}/primary/enable`));
  await regions.enable(a, c);
  await regions.part(a, c);
  await a.write(`${FILTER}/b`, { mode: 'deny', paths: 'eu' });
  await clock.advance(15_000);
  await regions.settle(c.operate('promote', { force: true }));
  await regions.rejoin(c, a);
  await regions.inStep(c, b);
  // The secondary keeps the write too, but the filter has purged its WAL.
  const isComplete = async ({ vault }: Site) =>
    (await vault.core.replication.strandedSets()).map(({ complete }) => complete);
  assert.deepEqual([await isComplete(a), await isComplete(b)], [[true], [false]]);
  assert.deepEqual(await data(c, `${FILTER}/b`), { mode: 'deny', paths: ['eu/'] });
  assert.equal((await performanceStatus(c))('mode'), 'primary');
});

for (const layout of LAYOUTS)
  test(`a lease that cannot be revoked keeps no shared data of a filtered mount in the WAL (${layout})`, async () => {
    const { regions, a, b, clock } = await withFilter(undefined, [layout]);
    await mount(a, 'accounts', { type: 'accounts' });
    const { store } = a.vault.core;
    const accounts = (await store.read((tx) => findMount(tx, 'accounts/')))?.mount ?? assert.fail();
    await store.transact(async (tx) => tx.put(`${mountPrefix(accounts)}name-of-a-role`, Buffer.from('role')));
    await regions.inStep(a, b);
    await b.read('accounts/creds/app');
    assert.equal(isOnDisk(b, 'name-of-a-role'), true);
    regions.accounts.behave = () => 'refuses';
    await a.write(`${FILTER}/b`, { mode: 'deny', paths: 'accounts' });
    await clock.advance(15_000);
    assert.deepEqual([regions.accounts.accounts.size, isOnDisk(b, 'name-of-a-role')], [1, false]);
  });
