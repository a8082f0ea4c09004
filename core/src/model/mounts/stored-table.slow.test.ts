/** `testing/format-1.json.gz` has the four entries that a server of version 0.1.0 wrote for 2,007 mounts, by their keys. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { utf8 } from '../../base/bytes.ts';
import { engineWithCommit } from '../../replication/testing/engine-with-commit.ts';
import { systemNode } from '../../requests/system/testing/system-node.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import { MemoryDisk } from '../../storage/engine/memory.ts';
import { stage } from '../../testing/stage.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import { LIST_BYTES_MAX, PART_BYTES_MAX } from './stored-table.ts';
import { dropMount, findMount, freeAccessor, mountByAccessor, mountByUuid, storeMount } from './table.ts';
import { allMounts, appendToList, numberedMount } from './testing/mounts.ts';

const WRITTEN: Record<string, string> = JSON.parse(
  gunzipSync(readFileSync(new URL('./testing/format-1.json.gz', import.meta.url))).toString(),
);
const MOUNTS: readonly MountEntry[] = Object.values(WRITTEN).flatMap((list) => JSON.parse(list));

async function storeOfFormat1() {
  const { barrier, open } = await systemNode();
  await open();
  barrier.setCaching(true);
  await barrier.transact(async (tx) => {
    for (const [key, list] of Object.entries(WRITTEN)) tx.put(key, utf8(list));
  });
  return barrier;
}

/** The table as version 0.1.0 reads it. */
async function asLists(tx: ReadTx, table: string): Promise<readonly MountEntry[]> {
  const list = async (keyClass: string) =>
    (await getJson<MountEntry[]>(tx, `${keyClass}/core/${table}`)) ?? [];
  return [...(await list('shared')), ...(await list('local'))].sort((a, b) => (a.path < b.path ? -1 : 1));
}

async function assertFound(tx: ReadTx): Promise<void> {
  for (const mount of MOUNTS.filter(({ path }, at) => at % 7 === 0 || !path.startsWith('m'))) {
    assert.deepEqual(await findMount(tx, `${mountRequestPath(mount)}a/b`), { mount, rest: 'a/b' });
    assert.equal((await mountByAccessor(tx, mount.accessor))?.path, mount.path);
    assert.equal((await mountByUuid(tx, mount, mount.uuid))?.path, mount.path);
  }
}

/** Returns a mount that makes its list `beyond` bytes longer than the limit of version 0.1.0. */
function filling(table: MountEntry['table'], local: boolean, beyond: number): MountEntry {
  const mount = numberedMount(5000, { table, local, description: 'ü' });
  const used = utf8(
    `${WRITTEN[`${local ? 'local' : 'shared'}/core/${table}`]},${JSON.stringify(mount)}`,
  ).length;
  return { ...mount, description: `ü${'d'.repeat(LIST_BYTES_MAX - used + beyond)}` };
}

test('the tables of version 0.1.0 are read as they are', async () => {
  const store = await storeOfFormat1();
  assert.equal(MOUNTS.length, 2007);
  await store.read(assertFound);
  await store.read(async (tx) =>
    assert.deepEqual(await allMounts(tx, 'mounts'), await asLists(tx, 'mounts')),
  );
});

for (const [table, local] of [
  ['mounts', false],
  ['auth', true],
] as const) {
  test(`version 0.1.0 reads the table "${table}" up to the last byte that it could hold, and beyond that no part`, async () => {
    const store = await storeOfFormat1();
    await store.transact((tx) => storeMount(tx, filling(table, local, 0)));
    const full = await store.read((tx) => asLists(tx, table));
    assert.equal(full.length, MOUNTS.filter((mount) => mount.table === table).length + 1);

    await store.transact((tx) => storeMount(tx, filling(table, local, 1)));
    for (const key of [`shared/core/${table}`, `local/core/${table}`]) {
      await assert.rejects(
        store.read((tx) => getJson(tx, key)),
        /mounts v2: upgrade/,
      );
    }
    await store.read(assertFound);

    await store.transact((tx) => storeMount(tx, filling(table, local, 0)));
    assert.deepEqual(await store.read((tx) => asLists(tx, table)), full);
    for (const keyClass of ['shared', 'local']) {
      assert.deepEqual(await store.read((tx) => tx.scan(`${keyClass}/core/${table}-pages/`, 1)), []);
    }
  });
}

test('a change by version 0.1.0 counts, also in a table that has been in pages', async () => {
  const store = await storeOfFormat1();
  const large = filling('mounts', false, 1);
  await store.transact((tx) => storeMount(tx, large));
  await store.transact((tx) => dropMount(tx, large));
  await store.read(assertFound);
  await store.transact((tx) => appendToList(tx, 3000, 3001));
  const found = async () => (await store.read((tx) => findMount(tx, 'm3000/x')))?.mount;
  assert.deepEqual(await found(), numberedMount(3000));
  await store.transact((tx) => storeMount(tx, large));
  assert.deepEqual(await found(), numberedMount(3000));
});

test('a full table refuses a mount, and a table of a later format is not read', async () => {
  const store = await storeOfFormat1();
  await store.transact(async (tx) => {
    await storeMount(tx, filling('mounts', false, 1));
    putJson(tx, 'shared/core/mounts-pages/head', { bytes: PART_BYTES_MAX, lastPage: 1000 });
    tx.put('shared/core/auth', utf8('mounts v3: upgrade'));
  });
  await assert.rejects(
    store.transact((tx) => storeMount(tx, numberedMount(3000))),
    { status: 413 },
  );
  await assert.rejects(
    store.read((tx) => findMount(tx, 'auth/token/')),
    /does not know/,
  );
});

test('a colliding accessor is regenerated', async () => {
  const store = await storeOfFormat1();
  await store.transact((tx) => storeMount(tx, numberedMount(0x1000)));
  let last = 0;
  const entropy = { bytes: () => Uint8Array.of(0, 0, 0x10, last++) };
  assert.equal(await store.read((tx) => freeAccessor(tx, entropy, 'kv')), 'kv_00001001');
});

test('a cluster that is alone takes pages early, and has lists again as a primary', async () => {
  const { vault, call } = await stage();
  const listed = () => vault.core.store.read((tx) => asLists(tx, 'mounts'));
  const mount = (path: string) =>
    call('update', `sys/mounts/${path}`, { type: 'kv', description: 'd'.repeat(70_000) });
  const before = (await listed()).length;
  await call('update', 'sys/replication/dr/primary/disable');
  await mount('one');
  await assert.rejects(listed(), /mounts v2: upgrade/);
  await call('update', 'sys/replication/dr/primary/enable');
  assert.equal((await listed()).length, before + 1);
  await mount('two');
  assert.equal((await listed()).length, before + 2);
  await vault.close();
});

test('a list as long as the one that was just written does not pass for it', async () => {
  const store = await storeOfFormat1();
  await store.transact((tx) => storeMount(tx, numberedMount(3000)));
  await store.transact(async (tx) => {
    tx.put('shared/core/mounts', utf8(WRITTEN['shared/core/mounts'] ?? ''));
    await appendToList(tx, 3001, 3002);
  });
  assert.equal(await store.read((tx) => findMount(tx, 'm3000/x')), undefined);
});

test('a new primary serves from its pages when the disk has no free space for the lists', async () => {
  let full = false;
  const engine = engineWithCommit(new MemoryDisk(), (commit, writes, fence) =>
    full && writes.some(({ key }) => key.endsWith('/core/mounts'))
      ? Promise.reject(new NoFreeSpace('full'))
      : commit(writes, fence),
  );
  const { vault, call } = await stage({ engine });
  await call('update', 'sys/replication/dr/primary/disable');
  await call('update', 'sys/mounts/one', { type: 'kv', description: 'd'.repeat(70_000) });
  full = true;
  await call('update', 'sys/replication/dr/primary/enable');
  assert.equal(vault.core.nodeState(), 'active');
  await assert.rejects(
    vault.core.store.read((tx) => asLists(tx, 'mounts')),
    /mounts v2/,
  );
  await vault.close();
});

test('a tenant and its children have one share of the table, and the remaining capacity is reserved for the root namespace', async () => {
  const store = await storeOfFormat1();
  const inside = (path: string, n: number, size = 10_000) =>
    numberedMount(3000 + n, {
      namespace: { id: path.replaceAll('/', '').padEnd(5, '0'), path },
      description: 'x'.repeat(size),
    });
  const put = (mount: MountEntry) => store.transact((tx) => storeMount(tx, mount));
  const leave = (free: number) =>
    store.transact(async (tx) => {
      const key = 'shared/core/mounts-pages/head';
      putJson(tx, key, {
        ...(await getJson<object>(tx, key)),
        bytes: PART_BYTES_MAX - 4 * 1024 * 1024 - free,
      });
    });
  const full = { status: 413, message: /its share of the mount table/ };
  await assert.rejects(put(inside('a/', 0, 70_000)), { status: 413, message: /limited to 65536 bytes/ });
  // The first is counted when the list becomes a tree.
  await put(inside('a/', 0));
  await put(filling('mounts', false, 1));
  await leave(45_000);
  await put(inside('a/x/', 1));
  await assert.rejects(put(inside('a/y/', 2)), full);
  await store.transact((tx) => dropMount(tx, inside('a/', 0)));
  await put(inside('a/y/', 2));
  await put(inside('b/', 3));
  await assert.rejects(put(inside('a/', 3)), full, 'a move counts too');
  await leave(-100_000);
  await assert.rejects(put(inside('c/', 4, 0)), full);
  await put(inside('a/x/', 1, 5000));
  await put(numberedMount(3005));
});
