/** `testing/format-1.json.gz` has the four entries that a server of version 0.1.0 wrote for 2,007 mounts, by their keys. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { utf8 } from '../../base/bytes.ts';
import { openNode } from '../../requests/system/testing/system-node.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import { LIST_BYTES_MAX, PART_BYTES_MAX } from './stored-table.ts';
import { dropMount, findMount, freeAccessor, mountByAccessor, mountByUuid, storeMount } from './table.ts';
import { allMounts, appendToList, numberedMount } from './testing/mounts.ts';

const WRITTEN: Record<string, string> = JSON.parse(
  gunzipSync(readFileSync(new URL('./testing/format-1.json.gz', import.meta.url))).toString(),
);
const MOUNTS: readonly MountEntry[] = Object.values(WRITTEN).flatMap((list) => JSON.parse(list));

async function newStore() {
  const { barrier } = (await openNode()).node;
  barrier.setCaching(true);
  return barrier;
}

async function storeOfFormat1() {
  const barrier = await newStore();
  await barrier.transact(async (tx) => {
    for (const [key, list] of Object.entries(WRITTEN)) tx.put(key, utf8(list));
  });
  return barrier;
}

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

test('the tables of version 0.1.0 are read as they are', async () => {
  const store = await storeOfFormat1();
  assert.equal(MOUNTS.length, 2007);
  await store.read(assertFound);
  await store.read(async (tx) =>
    assert.deepEqual(await allMounts(tx, 'mounts'), await asLists(tx, 'mounts')),
  );
});

test('a long list of version 0.1.0 becomes pages at its next change', async () => {
  const store = await storeOfFormat1();
  await store.transact((tx) => storeMount(tx, numberedMount(5000)));
  await assert.rejects(
    store.read((tx) => asLists(tx, 'mounts')),
    /mounts v2: upgrade/,
  );
  await store.read(assertFound);
});

for (const [table, local] of [
  ['mounts', false],
  ['auth', true],
] as const) {
  test(`the table "${table}" is a list up to the last byte of the limit, and beyond that no part is`, async () => {
    const store = await newStore();
    const used =
      (await store.read((tx) => tx.get(`${local ? 'local' : 'shared'}/core/${table}`)))?.length ?? 1;
    const mount = numberedMount(5000, { table, local, description: 'ü' });
    const free = LIST_BYTES_MAX - used - utf8(`,${JSON.stringify(mount)}`).length;
    const fill = (beyond: number) =>
      store.transact((tx) => storeMount(tx, { ...mount, description: `ü${'d'.repeat(free + beyond)}` }));
    await fill(0);
    const full = await store.read((tx) => asLists(tx, table));

    await fill(1);
    for (const key of [`shared/core/${table}`, `local/core/${table}`])
      await assert.rejects(
        store.read((tx) => getJson(tx, key)),
        /mounts v2: upgrade/,
      );
    assert.equal((await store.read((tx) => allMounts(tx, table))).length, full.length);

    await fill(0);
    assert.deepEqual(await store.read((tx) => asLists(tx, table)), full);
    for (const keyClass of ['shared', 'local'])
      assert.deepEqual(await store.read((tx) => tx.scan(`${keyClass}/core/${table}-pages/`, 1)), []);
  });
}

test('a full table refuses a mount, and a table of a later format is not read', async () => {
  const store = await storeOfFormat1();
  await store.transact(async (tx) => {
    await storeMount(tx, numberedMount(5000));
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

test('a list as long as the one that was just written does not pass for it', async () => {
  const store = await newStore();
  const before = await store.read((tx) => getJson(tx, 'shared/core/mounts'));
  await store.transact((tx) => storeMount(tx, numberedMount(3000)));
  await store.transact(async (tx) => {
    putJson(tx, 'shared/core/mounts', before);
    await appendToList(tx, 3001, 3002);
  });
  assert.equal(await store.read((tx) => findMount(tx, 'm3000/x')), undefined);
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
