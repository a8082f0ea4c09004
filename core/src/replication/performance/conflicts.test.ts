import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testDevice } from '../../model/audit/testing/device.ts';
import type { Json } from '../../model/logical/request.ts';
import { smallTable } from '../../model/mounts/stored-table.ts';
import { mountByAccessor, storeMount } from '../../model/mounts/table.ts';
import { numberedMount } from '../../model/mounts/testing/mounts.ts';
import { mount } from '../../testing/performance/filters.ts';
import { Regions } from '../../testing/regions.ts';
import { DR, PERFORMANCE, type Site } from '../../testing/sites.ts';

const conflicts = async (site: Site) => {
  const status = await site.read(`${PERFORMANCE}/status`);
  return status.at('data.conflicts')
    ? status.rows('data.conflicts', 'kind', 'path', 'local_path', 'reason')
    : [];
};

test('a local mount or audit device hides the shared one that collides with it, and replication continues', async () => {
  const { regions, a, b, clock } = await Regions.joined();
  regions.openAuditDevice = async () => testDevice();
  for (const path of ['same', 'above', 'below/local']) await mount(b, path, { local: true });
  await mount(b, 'accounts', { type: 'accounts', local: true });
  await b.read('accounts/creds/app');
  await b.write('same/x', { value: 'local' });
  await b.write('sys/audit/file', { type: 'file', local: true, options: { file_path: '/local' } });
  await b.vault.core.store.transact((tx) =>
    storeMount(tx, numberedMount(1, { local: true, accessor: 'twin' })),
  );

  for (const path of ['same', 'above/shared', 'below', 'accounts']) await mount(a, path);
  await a.write('same/x', { value: 'shared' });
  await a.write('sys/audit/file', { type: 'file', options: { file_path: '/shared' } });
  await a.vault.core.store.transact((tx) => storeMount(tx, numberedMount(2, { accessor: 'twin' })));
  await regions.inStep(a, b);
  assert.deepEqual(await conflicts(b), [
    'audit-device file/ file/ path',
    'mount above/shared/ above/ path',
    'mount accounts/ accounts/ path',
    'mount below/ below/local/ path',
    'mount m2/ m1/ accessor',
    'mount same/ same/ path',
  ]);
  assert.equal((await b.read('same/x')).at('data.value'), 'local');
  assert.equal((await b.read('sys/audit')).at('data.file/.local'), true);
  assert.equal((await b.vault.core.store.read((tx) => mountByAccessor(tx, 'twin')))?.path, 'm1/');
  const listed = Object.keys((await b.read('sys/mounts')).at('data') as Json);
  assert.deepEqual(
    listed.filter((path) => /^(above|below|m\d)/.test(path)),
    ['above/', 'below/local/', 'm1/'],
  );

  await a.send('delete', 'sys/mounts/accounts');
  await clock.advance(3000);
  assert.equal(regions.accounts.accounts.size, 1, 'the lease of the local mount stays');

  await a.write('sys/quotas/rate-limit/same', { path: 'same/', rate: 1000 });
  await regions.separate(a, b);
  const moved = await b.write('sys/remount', { from: 'same', to: 'mine' });
  assert.equal((await b.read(`sys/remount/status/${moved.text('data.migration_id')}`)).status, 200);
  assert.equal((await b.read('same/x')).at('data.value'), 'shared');
  assert.equal((await conflicts(b)).length, 4);
});

test('each part of a mount table changes its form alone', async () => {
  const { regions, a, b } = await Regions.joined();
  const isList = async (site: Site) =>
    (await site.vault.core.store.read((tx) => smallTable(tx, 'mounts'))) !== undefined;
  const large = { description: 'x'.repeat(70_000) };
  await mount(b, 'large-local', { ...large, local: true });
  await mount(a, 'large-shared', large);
  await mount(a, 'filtered');
  await a.write(`${PERFORMANCE}/primary/paths-filter/b`, { mode: 'deny', paths: 'filtered' });
  await regions.inStep(a, b);
  await b.send('delete', 'sys/mounts/large-local');
  assert.equal(await isList(b), false);
  const listed = Object.keys((await regions.settle(b.read('sys/mounts'))).at('data') as Json);
  assert.deepEqual(listed, ['cubbyhole/', 'identity/', 'kv/', 'large-shared/', 'sys/']);
  await a.send('delete', 'sys/mounts/large-shared');
  await regions.inStep(a, b);
  assert.equal(await isList(b), true);
});

test("a shared mount's durability counts only on the primary, and a local mount's on its own cluster", async () => {
  const { regions, a, b } = await Regions.joined((primary) =>
    primary.write('sys/mounts/accounts', { type: 'accounts' }),
  );
  const c = await regions.add('c');
  await regions.settle(a.write(`${DR}/primary/enable`));
  await regions.enable(a, c);
  await regions.settle(a.write('sys/mounts/accounts/tune', { durability: 'remote:1' }));
  await regions.settle(mount(a, 'of-a', { local: true, config: { durability: 'remote:1' } }));
  await regions.inStep(a, b);
  assert.equal((await regions.settle(a.read('accounts/creds/app'))).durability, 'remote:1');
  assert.equal((await regions.settle(b.read('accounts/creds/app'))).status, 200);
  await mount(b, 'of-b', { local: true, config: { durability: 'remote:1' } });
  assert.equal((await regions.settle(b.send('update', 'of-b/x', { value: 'x' }))).status, 503);
  const synchronous = async (site: Site) =>
    (await site.read(`${DR}/safety`)).rows('data.mounts', 'path').toSorted();
  assert.deepEqual([await synchronous(a), await synchronous(b)], [['accounts/', 'of-a/'], ['of-b/']]);
});
