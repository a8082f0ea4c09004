/** Large mount tables through the whole pipeline. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kvV1Routes } from '../../backends/engines/kv-v1/routes.ts';
import type { Json } from '../../model/logical/request.ts';
import { mountPrefix } from '../../model/mounts/mount.ts';
import { findMount, mountByAccessor } from '../../model/mounts/table.ts';
import { allMounts, numberedMount, storeNumbered } from '../../model/mounts/testing/mounts.ts';
import { mountsForJob } from '../../model/mounts/walk.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { viewOf } from '../../storage/barrier/view.ts';
import { secretLocator } from './replication/stranded/stored-places.ts';
import { openNode, type RequestOptions } from './testing/system-node.ts';

async function nodeWith(mounts: number) {
  const { node, ask: asRoot } = await openNode();
  node.barrier.setCaching(true);
  await node.barrier.transact((tx) => storeNumbered(tx, mounts));

  const mount = (path: string, more: Json = {}) =>
    asRoot('update', `sys/mounts/${path}`, { body: { type: 'kv', ...more } });
  return { ...node, asRoot, mount };
}

/** `tx`, counting the entries whose bytes are copied or parsed. `seen` has what was parsed before. */
function counting(tx: ReadTx, count: { entries: number; bytes: number }, seen: WeakSet<object>): ReadTx {
  const get = async (key: string) => {
    const value = await tx.get(key);
    count.entries += 1;
    count.bytes += value?.length ?? 0;
    return value;
  };
  return {
    ...viewOf(tx, ''),
    get,
    async parsed(key, parse) {
      const value = await tx.parsed(key, parse);
      if (typeof value !== 'object' || value === null || seen.has(value)) return value;
      seen.add(value);
      await get(key);
      return value;
    },
    list: () => assert.fail('a look-up lists nothing'),
    scan: () => assert.fail('a look-up scans nothing'),
  };
}

test('the entries and bytes that a request reads do not grow with the mounts', async () => {
  for (const mounts of [10, 100, 2000, 10_000]) {
    const { barrier, env, asRoot, mount } = await nodeWith(mounts);
    await asRoot('update', 'm7/x', { body: { a: 1 } });
    await asRoot('read', 'm7/x');
    const fromStorage = () =>
      env.metrics.measurements.filter(({ name }) => name === 'vault.barrier.get').length;
    const before = fromStorage();
    assert.deepEqual((await asRoot('read', 'm7/x')).body.data, { a: 1 });
    assert.equal(fromStorage() - before, 0, `${mounts} mounts`);

    const seen = new WeakSet<object>();
    const lookUp = async () => {
      const count = { entries: 0, bytes: 0 };
      assert.ok(await barrier.read((tx) => findMount(counting(tx, count, seen), 'm7/x')));
      return count;
    };
    const cold = await lookUp();
    assert.deepEqual(await lookUp(), { entries: 0, bytes: 0 }, `${mounts} mounts`);
    assert.equal(cold.entries, mounts <= 100 ? 1 : 2);
    if (mounts <= 100) continue;
    assert.ok(cold.bytes < 20_000, `${cold.bytes} bytes at ${mounts} mounts`);
    let written = 0;
    barrier.ledger.onChange((keys) => {
      written += keys.length;
    });
    await mount('one-more');
    assert.ok(written > 0 && written < 16, `a new mount wrote ${written} entries`);
  }
});

test('mounts of a large table conflict, and are moved, tuned and disabled', async () => {
  const { barrier, core, asRoot, mount } = await nodeWith(3000);
  await mount('team/a', { local: true });
  for (const [path, used] of [
    ['m77', 'm77/'],
    ['m77/below', 'm77/'],
    ['team', 'team/a/'],
  ] as const) {
    assert.deepEqual((await mount(path)).body.errors, [`path is already in use at ${used}`]);
  }
  await asRoot('update', 'm77/x', { body: { a: 1 } });
  await asRoot('update', 'sys/remount', { body: { from: 'm77', to: 'team/b' } });
  await asRoot('update', 'sys/mounts/team/b/tune', { body: { description: 'moved' } });
  assert.equal((await asRoot('read', 'm77/x')).status, 404);
  assert.deepEqual((await asRoot('read', 'team/b/x')).body.data, { a: 1 });
  const byAccessor = () => barrier.read((tx) => mountByAccessor(tx, numberedMount(77).accessor));
  assert.deepEqual(await byAccessor(), numberedMount(77, { path: 'team/b/', description: 'moved' }));
  const key = `${mountPrefix(numberedMount(77))}v1/x`;
  assert.equal((await secretLocator(core, [{ key }]))(key)?.path, 'team/b/x');
  await asRoot('delete', 'sys/mounts/team/b');
  assert.equal(await byAccessor(), undefined);
  const ofType = await barrier.read((tx) => allMounts(tx, 'mounts', { order: 'type', value: 'kv' }));
  assert.equal(ofType.length, 3000);
});

test('a large table is listed like a small one, to each caller what it may see', async () => {
  const { ask, asRoot, mount, tokenWith } = await nodeWith(3000);
  await mount('m5-public', { local: true, config: { listing_visibility: 'unauth' } });
  const small = (await (await nodeWith(10)).asRoot('read', 'sys/mounts')).body;
  const { body } = await asRoot('read', 'sys/mounts');
  assert.equal(Object.keys(body.data).length, 3004);
  assert.deepEqual(body.data['m7/'], small.data['m7/']);
  assert.deepEqual(body, { ...small, ...body.data, data: body.data });
  assert.deepEqual((await asRoot('read', 'sys/internal/ui/mounts')).body.data.secret, body.data);
  assert.equal((await asRoot('read', 'sys/mounts', { wrapTtlMs: 60_000 })).status, 413);

  const visible = async (asked: RequestOptions) => {
    const { data } = (await ask('read', 'sys/internal/ui/mounts', asked)).body;
    return Object.keys(data.secret ?? {}).filter((path) => path.startsWith('m'));
  };
  const token = await tokenWith('path "m2999/*" { capabilities = ["read"] }');
  assert.deepEqual(await visible({}), ['m5-public/']);
  assert.deepEqual(await visible({ token }), ['m2999/', 'm5-public/']);
  assert.equal((await ask('read', 'sys/mounts', { token })).status, 403);
});

test('OpenAPI describes many mounts, and refuses too many', async () => {
  const many = await nodeWith(20);
  Object.assign(many.core, { routes: kvV1Routes });
  const { body } = await many.asRoot('read', 'sys/internal/specs/openapi');
  assert.equal(new Set(Object.keys(body.paths).map((path) => path.split('/')[1])).size, 20);
  assert.equal((await (await nodeWith(5000)).asRoot('read', 'sys/internal/specs/openapi')).status, 413);
});

test('mounts that are created concurrently do not conflict', async () => {
  const { env, mount } = await nodeWith(10);
  const answers = await Promise.all(Array.from({ length: 20 }, (_, n) => mount(`n${n}`)));
  assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([204]));
  assert.equal(env.metrics.value('vault.barrier.conflict'), undefined);
});

test('a job visits each mount of its type once, and pauses in between', async () => {
  const { barrier, env, mount } = await nodeWith(100);
  await mount('m50-keys', { type: 'transit' });
  let rests = 0;
  const sleep = async () => {
    rests += 1;
  };
  const paths: string[] = [];
  const mounts = mountsForJob(barrier, { ...env, timers: { sleep } }, { table: 'mounts', type: 'kv' });
  for await (const { path } of mounts) paths.push(path);
  assert.deepEqual(paths, Array.from({ length: 100 }, (_, n) => `m${n}/`).sort());
  assert.equal(rests, 5);
});
