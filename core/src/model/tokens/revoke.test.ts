import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../base/bytes.ts';
import { REVOCATION_INLINE_ROWS_MAX, REVOKED_PREFIXES_MAX, TOKEN_DEPTH_MAX } from '../../base/limits.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import { cubbyholePrefix, revokedKey, tokenKey } from './keys.ts';
import { listAccessors, lookupByAccessor, type RevokedToken } from './lookup.ts';
import { cleanRevoked, revokedTokens, revokeOrphan } from './revoke.ts';
import { addRevokedPrefix, dropRevokedPrefix, revokedPrefixes } from './revoked-prefixes.ts';
import { tokenWorld } from './testing/world.ts';

async function cleanStep(tx: Tx, id: string, rowsMax: number) {
  const note = await getJson<RevokedToken>(tx, revokedKey(id));
  assert.ok(note);
  const cleaned = await cleanRevoked(tx, id, note, rowsMax);
  if (cleaned.done) tx.delete(revokedKey(id));
  return cleaned;
}

/** Cleans in steps of `rowsMax` until nothing is left; returns the number of steps. */
async function cleanAll(world: ReturnType<typeof tokenWorld>, rowsMax = 100): Promise<number> {
  for (let steps = 0; ; steps++) {
    assert.ok(steps < 10_000, 'cleaning does not end');
    const [id] = await world.store.read((tx) => revokedTokens(tx, 1));
    if (id === undefined) return steps;
    await world.store.transact(async (tx) => {
      const { rows } = await cleanStep(tx, id, rowsMax);
      assert.ok(rows <= rowsMax + 6, `${rows} rows in a step of ${rowsMax}`);
    });
  }
}

test('a small tree is dead and gone with the revoking transaction', async () => {
  const world = tokenWorld();
  const root = await world.create();
  const child = await world.create({ parent: root.entry.id });
  const other = await world.create();
  await world.revoke(root.entry.id);
  assert.equal(await world.lookup(root.text), undefined);
  assert.equal(await world.lookup(child.text), undefined);
  assert.ok(await world.lookup(other.text));
  await cleanAll(world);
  const left = world
    .rows('')
    .filter((key) => !key.includes(other.entry.id) && !key.includes(other.entry.accessor));
  assert.deepEqual(left, ['local/token/salt']);
});

test('revoking an unknown token reports that and writes nothing', async () => {
  const world = tokenWorld();
  await world.create();
  const before = world.rows('');
  assert.equal(await world.revoke('f'.repeat(64)), false);
  assert.equal(await world.store.transact((tx) => revokeOrphan(tx, world.deps, 'f'.repeat(64))), false);
  assert.deepEqual(world.rows(''), before);
});

test('a wide and deep tree is revoked at once; its rows are deleted in bounded steps', async () => {
  const world = tokenWorld();
  const root = await world.create();
  const children = await world.createMany(3 * REVOCATION_INLINE_ROWS_MAX, { parent: root.entry.id });
  const grandchild = await world.create({ parent: children[99]?.entry.id ?? '' });
  await world.revoke(root.entry.id);
  for (const { text } of [root, ...children, grandchild]) assert.equal(await world.lookup(text), undefined);
  assert.ok(world.rows('local/token/id/').length > 100, 'the revoking transaction did not remove everything');
  const steps = await cleanAll(world);
  assert.ok(steps > 3, 'it took several steps');
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('revoke-orphan leaves the children alive, before and after the cleaning', async () => {
  const world = tokenWorld();
  const root = await world.create();
  const children = await world.createMany(50, { parent: root.entry.id });
  const batch = await world.create({ parent: root.entry.id, type: 'batch' });
  await world.store.transact((tx) => revokeOrphan(tx, world.deps, root.entry.id));
  for (const { text } of children) assert.ok(await world.lookup(text));
  assert.equal(await world.lookup(root.text), undefined);
  assert.equal(await world.lookup(batch.text), undefined, 'a batch token keeps its parent for ever');
  await cleanAll(world);
  for (const { text } of children) assert.equal((await world.lookup(text))?.parent, '');
  assert.equal(world.rows('local/token/id/').length, 50);
  assert.deepEqual(world.rows('local/token/parent/'), []);
  assert.deepEqual(world.rows('local/token/revoked/'), []);
});

test('a token whose grandparent is revoked is dead, and stays dead while the middle is cleaned', async () => {
  const world = tokenWorld();
  const a = await world.create();
  const b = await world.create({ parent: a.entry.id });
  const c = await world.create({ parent: b.entry.id });
  await world.revoke(a.entry.id);
  for (;;) {
    assert.equal(await world.lookup(b.text), undefined);
    assert.equal(await world.lookup(c.text), undefined);
    const [id] = await world.store.read((tx) => revokedTokens(tx, 1));
    if (id === undefined) break;
    await world.store.transact((tx) => cleanStep(tx, id, 1));
  }
});

test('the end of a parent ends its children at the same moment', async () => {
  const world = tokenWorld();
  const parent = await world.create({ ttlMs: 1000 });
  const child = await world.create({ parent: parent.entry.id, ttlMs: 1_000_000 });
  const batch = await world.create({ parent: parent.entry.id, ttlMs: 1_000_000, type: 'batch' });
  world.env.clock.setNow(parent.entry.creationTime + 999);
  assert.ok((await world.lookup(child.text)) && (await world.lookup(batch.text)));
  world.env.clock.setNow(parent.entry.creationTime + 1000);
  assert.equal(await world.lookup(child.text), undefined);
  assert.equal(await world.lookup(batch.text), undefined);
});

test('revoking a token deletes its cubbyhole', async () => {
  const world = tokenWorld();
  const { entry } = await world.create();
  await world.store.transact(async (tx) => {
    for (let i = 0; i < 500; i++) tx.put(`${cubbyholePrefix(entry.id)}a/${i}`, utf8('secret'));
  });
  await world.revoke(entry.id);
  await cleanAll(world);
  assert.deepEqual(world.rows('local/cubbyhole/'), []);
});

test('a custom id cannot be reused while its old tree is being cleaned up', async () => {
  const world = tokenWorld();
  const old = await world.create({ text: 'mine' });
  const children = await world.createMany(100, { parent: old.entry.id });
  await world.revoke(old.entry.id);
  await assert.rejects(world.create({ text: 'mine' }), /duplicate ID/);
  await cleanAll(world);
  await world.create({ text: 'mine' });
  for (const { text } of children) assert.equal(await world.lookup(text), undefined);
});

test('accessors of revoked tokens are no longer listed', async () => {
  const world = tokenWorld();
  const a = await world.create();
  const b = await world.create();
  await world.revoke(a.entry.id);
  assert.deepEqual(await world.store.read((tx) => listAccessors(tx)), [b.entry.accessor]);
});

test("the accessor of an expired token, or of a revoked token's descendant, finds nothing, before or after cleanup", async () => {
  const world = tokenWorld();
  const root = await world.create();
  const children = await world.createMany(100, { parent: root.entry.id });
  const short = await world.create({ ttlMs: 1000 });
  const found = async ({ entry }: typeof root) =>
    (await world.store.read((tx) => lookupByAccessor(tx, world.deps, entry.accessor)))?.id;
  for (const token of [root, short, ...children]) assert.equal(await found(token), token.entry.id);
  await world.revoke(root.entry.id);
  world.env.clock.setNow(short.entry.expireTime ?? 0);
  assert.ok(world.rows('local/token/accessor/').length > 50, 'most rows are still there');
  for (const token of [root, short, ...children]) assert.equal(await found(token), undefined);
});

test('the number of prefixes under revocation is bounded, and a duplicate does not count', async () => {
  const { store } = tokenWorld();
  const add = (n: number) => store.transact((tx) => addRevokedPrefix(tx, { prefix: `p${n}/`, before: n }));
  for (let n = 0; n < REVOKED_PREFIXES_MAX; n++) await add(n);
  await add(0);
  await assert.rejects(add(REVOKED_PREFIXES_MAX), { status: 503 });
  assert.equal((await store.read(revokedPrefixes)).length, REVOKED_PREFIXES_MAX);
  await store.transact((tx) => dropRevokedPrefix(tx, 'p1/'));
  await add(REVOKED_PREFIXES_MAX);
});

test('one tenant gets half of the prefixes under revocation', async () => {
  const { store } = tokenWorld();
  const add = (prefix: string) => store.transact((tx) => addRevokedPrefix(tx, { prefix, before: 0 }));
  for (let n = 0; n < REVOKED_PREFIXES_MAX / 2; n++) await add(`a/m${n}/`);
  await assert.rejects(add('a/child/m/'), { status: 503 });
  await add('b/m/');
});

test('a step that ends children and empties a cubbyhole stays within its rows', async () => {
  const world = tokenWorld();
  const { entry } = await world.create();
  for (let i = 0; i < 15; i++) await world.create({ parent: entry.id });
  await world.store.transact(async (tx) => {
    for (let i = 0; i < 300; i++) tx.put(`${cubbyholePrefix(entry.id)}${i}`, utf8('x'));
  });
  await world.revoke(entry.id, 0);
  await cleanAll(world);
  assert.deepEqual(world.rows(''), ['local/token/salt']);
});

test('a step reports how many rows it used, so that later steps stay within their budget', async () => {
  const world = tokenWorld();
  const { entry } = await world.create();
  for (let i = 0; i < 2; i++) await world.create({ parent: entry.id });
  await world.store.transact(async (tx) => {
    for (let i = 0; i < 3; i++) tx.put(`${cubbyholePrefix(entry.id)}${i}`, utf8('x'));
  });
  await world.revoke(entry.id, 0);
  const step = await world.store.transact((tx) => cleanStep(tx, entry.id, 100));
  assert.deepEqual(step, { rows: 2 * 6 + 3, done: true });
});

test('a parent chain that is too long or cyclic keeps no token alive', async () => {
  const world = tokenWorld();
  const chain = [await world.create()];
  while (chain.length <= TOKEN_DEPTH_MAX) {
    chain.push(await world.create({ parent: chain.at(-1)?.entry.id ?? '' }));
  }
  const [first, last] = [chain[0], chain.at(-1)];
  assert.ok(first && last);
  assert.ok(await world.lookup(last.text));
  const hang = (below: string) =>
    world.store.transact(async (tx) =>
      putJson(tx, tokenKey(first.entry.id), { ...first.entry, parent: below }),
    );
  const above = await world.create();
  await hang((await world.create({ parent: above.entry.id })).entry.id);
  assert.equal(await world.lookup(last.text), undefined);
  await hang(first.entry.id);
  assert.equal(await world.lookup(first.text), undefined);
  await hang(last.entry.id);
  assert.equal(await world.lookup(first.text), undefined);
});

test('a revoked child leaves no row below its parent, which lives on', async () => {
  const world = tokenWorld();
  const parent = await world.create();
  const before = world.rows('');
  const child = await world.create({ parent: parent.entry.id });
  await world.revoke(child.entry.id);
  assert.deepEqual(world.rows(''), before);
  assert.ok(await world.lookup(parent.text));
});

test('a running prefix revocation invalidates only the tokens created under it earlier', async () => {
  const world = tokenWorld();
  const below = await world.create({ path: 'auth/up/login/ann' });
  const [child, beside, forever] = [
    await world.create({ parent: below.entry.id }),
    await world.create({ path: 'auth/up2/login/ann' }),
    await world.create({ path: 'auth/up/login/root', policies: ['root'], ttlMs: 0 }),
  ];
  const before = world.env.clock.now();
  await world.store.transact((tx) => addRevokedPrefix(tx, { prefix: 'auth/up/', before }));
  world.env.clock.setNow(before + 1);
  const newer = await world.create({ path: 'auth/up/login/ann' });
  const alive = await Promise.all(
    [below, child, beside, forever, newer].map(({ text }) => world.lookup(text)),
  );
  assert.deepEqual(
    alive.map((entry) => entry !== undefined),
    [false, false, true, true, true],
  );
});
