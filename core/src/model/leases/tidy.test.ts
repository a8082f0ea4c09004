import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY } from '../../base/bytes.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { tokenWorld } from '../tokens/testing/world.ts';
import { registerLease } from './register.ts';
import { expireDue } from './testing/expire.ts';
import { SECRET } from './testing/world.ts';
import { startTidy } from './tidy.ts';

test('tidying removes index rows that point to nothing and keeps all others', async () => {
  const world = tokenWorld();
  const parent = await world.create();
  await world.create({ parent: parent.entry.id });
  await world.create({ policies: ['root'], ttlMs: 0 });
  await world.store.transact(async (tx) =>
    registerLease(tx, world.deps, { ...SECRET, token: parent.entry, ttlMs: 60_000 }),
  );
  const before = world.rows('');
  const gone = 'f'.repeat(64);
  await world.store.transact(async (tx) => {
    putJson(tx, 'local/token/accessor/lost', { id: gone });
    tx.put(`local/token/parent/${gone}/${gone}`, EMPTY);
    tx.put(`local/token/parent/${parent.entry.id}/${gone}`, EMPTY);
    putJson(tx, `local/lease/id/auth/token/create/h${gone}`, { kind: 'auth', tokenId: gone });
    tx.put(`local/lease/token/${gone}/database/creds/app/x`, EMPTY);
    tx.put(`local/lease/expires/999999999999999/database/creds/app/x`, EMPTY);
    await startTidy(tx);
  });
  while ((await expireDue(world.store, world.deps)) > 0);
  assert.deepEqual(world.rows(''), before);
  assert.ok(world.env.log.lines.some((line) => line.fields['removed'] === 6));
});

test('tidying checks every row, however many there are, in bounded steps', async () => {
  const world = tokenWorld();
  await world.create();
  const before = world.rows('');
  const lost = Array.from(
    { length: 1500 },
    (_, i) => `local/token/accessor/lost${String(i).padStart(4, '0')}`,
  );
  await world.store.transact(async (tx) => {
    for (const key of lost) putJson(tx, key, { id: 'f'.repeat(64) });
    await startTidy(tx);
  });
  let steps = 0;
  for (let done = 1; done > 0; steps++) {
    done = await expireDue(world.store, world.deps);
    assert.ok(done <= 500, `${done} rows in a step`);
  }
  assert.ok(steps > 3);
  assert.deepEqual(world.rows(''), before);
});

test('a due expiry row of a deleted lease or token is removed', async () => {
  const world = tokenWorld();
  await world.create();
  const before = world.rows('');
  const gone = `auth/token/create/h${'f'.repeat(64)}`;
  await world.store.transact(async (tx) => {
    tx.put('local/lease/expires/000000000000001/database/creds/app/x', EMPTY);
    tx.put(`local/lease/expires/000000000000002/${gone}`, EMPTY);
    putJson(tx, `local/lease/id/${gone}`, { kind: 'auth', tokenId: 'x' });
  });
  while ((await expireDue(world.store, world.deps)) > 0);
  assert.deepEqual(world.rows(''), before);
});

test('tidying runs once at a time', async () => {
  const world = tokenWorld();
  const starts = async () => (await world.store.transact((tx) => startTidy(tx))).status === 202;
  assert.equal(await starts(), true);
  assert.equal(await starts(), false);
  while ((await expireDue(world.store, world.deps)) > 0);
  assert.equal(await starts(), true);
});
