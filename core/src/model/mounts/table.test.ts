import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mountWorld } from '../../testing/mount-world.ts';
import { mountRequestPath } from './mount.ts';
import { backendOf, findMount, mountByAccessor } from './table.ts';
import { allMounts } from './testing/mounts.ts';

test('a new cluster has the mounts of Vault with its descriptions', async () => {
  const { store } = await mountWorld();
  const rows = await store.read(async (tx) => [
    ...(await allMounts(tx, 'mounts')),
    ...(await allMounts(tx, 'auth')),
  ]);
  assert.deepEqual(
    rows.map((row) => [mountRequestPath(row), row.type, row.local, row.description, backendOf(row)]),
    [
      ['cubbyhole/', 'cubbyhole', true, 'per-token private secret storage', 'cubbyhole'],
      ['identity/', 'identity', false, 'identity store', 'identity'],
      ['sys/', 'system', false, 'system endpoints used for control, policy and debugging', 'sys'],
      ['auth/token/', 'token', false, 'token based credentials', 'token'],
    ],
  );
  assert.match(rows[0]?.accessor ?? '', /^cubbyhole_[0-9a-f]{8}$/);
  assert.match(rows[3]?.accessor ?? '', /^auth_token_[0-9a-f]{8}$/);
  assert.equal(new Set(rows.map((row) => row.uuid)).size, 4);
});

test('a path resolves to its mount and the remaining subpath', async () => {
  const { store, add } = await mountWorld();
  await add('team/a/kv', 'kv');
  await add('people', 'userpass', { table: 'auth' });
  const cases: [string, [string, string] | undefined][] = [
    ['team/a/kv/x/y', ['team/a/kv/', 'x/y']],
    ['team/a/kv/', ['team/a/kv/', '']],
    ['team/a/kv', ['team/a/kv/', '']],
    ['team/a/kvx', undefined],
    ['team/a', undefined],
    ['team/a/', undefined],
    ['auth/people/login/bob', ['auth/people/', 'login/bob']],
    ['people/login/bob', undefined],
    ['auth/team/a/kv/x', undefined],
    ['cubbyhole/a', ['cubbyhole/', 'a']],
    ['sys/mounts', ['sys/', 'mounts']],
    ['', undefined],
    ['/', undefined],
    ['__proto__/x', undefined],
    ['toString', undefined],
  ];
  await store.read(async (tx) => {
    for (const [path, expected] of cases) {
      const found = await findMount(tx, path);
      assert.deepEqual(found && [mountRequestPath(found.mount), found.rest], expected, path);
    }
  });
});

test('a mount is found by its accessor', async () => {
  const { store } = await mountWorld();
  await store.read(async (tx) => {
    const [first] = await allMounts(tx, 'auth');
    assert.equal((await mountByAccessor(tx, first?.accessor ?? ''))?.path, 'token/');
    assert.equal(await mountByAccessor(tx, 'kv_00000000'), undefined);
  });
});

test('two clusters in one process never see the tables of the other', async () => {
  const one = await mountWorld();
  const two = await mountWorld();
  await one.add('a', 'kv');
  assert.equal((await one.store.read((tx) => findMount(tx, 'a/x')))?.rest, 'x');
  assert.equal(await two.store.read((tx) => findMount(tx, 'a/x')), undefined);
});
