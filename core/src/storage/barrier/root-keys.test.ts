import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EMPTY, utf8 } from '../../base/bytes.ts';
import { Fault } from '../../base/refusal.ts';
import { testEnv } from '../../base/testing/env.ts';
import { memoryBarrier } from '../seal/testing/memory-barrier.ts';
import { type BarrierControl, ROOT_KEY_ENTRIES } from './barrier.ts';
import { termOf } from './envelope.ts';
import { OtherRootKey, RootKeys, rootKeyId } from './root-keys.ts';

const key = (n: number) => new Uint8Array(32).fill(n);
const rotate = (barrier: BarrierControl, n: number) =>
  barrier.transact((tx) => barrier.changeRootKey(tx, key(n)));

async function setUp() {
  const env = testEnv();
  const { barrier, disk } = await memoryBarrier(env);
  await barrier.initialize(key(1), async () => undefined);
  return { env, barrier, disk };
}

test('a new root key yields the retired ones, and no byte of their list can be changed', () => {
  const { crypto, entropy } = testEnv();
  const { chain = EMPTY } = new RootKeys(crypto, key(1))
    .rotatedTo(key(2), entropy, 5)
    .rotatedTo(key(3), entropy, 6);
  const open = (n: number, stored = chain) =>
    RootKeys.open(crypto, key(n), { chain: stored, kept: undefined });
  const [id, ...retired] = [3, 2, 1].map((n) => rootKeyId(crypto, key(n)));
  assert.deepEqual(open(3).info, { id, generation: 3, time: 6, retired });
  assert.deepEqual(
    retired.map((each) => open(3).held(each)),
    [key(2), key(1)],
  );
  assert.throws(() => open(2), { id });
  const isRefused = (error: unknown) => error instanceof OtherRootKey || error instanceof Fault;
  for (const [at, byte] of chain.entries()) {
    assert.throws(() => open(3, chain.with(at, byte ^ 0x80)), isRefused);
    assert.throws(() => open(3, chain.subarray(0, at)), isRefused);
  }
});

test('own entries and kept keyrings outlast a move to an older or a diverged root key, and the next rotation', async () => {
  for (const theirs of [1, 3]) {
    const { env, barrier, disk } = await setUp();
    const { barrier: other } = await memoryBarrier(env, disk.clone());
    await other.unseal(key(1));
    if (theirs !== 1) await rotate(other, theirs);
    await rotate(barrier, 2);
    await barrier.transact(async (tx) => tx.put('own/kept', await barrier.keyringToKeep(tx)));

    const resync = barrier.ledger.begin();
    for (const name of ROOT_KEY_ENTRIES) {
      const value = await other.ledger.begin().get(name);
      if (value === undefined) resync.delete(name);
      else resync.put(name, value);
    }
    const kept = barrier.keptRootKeys(key(theirs));
    resync.put(kept.key, kept.value);
    await barrier.ledger.commit(resync);
    await assert.rejects(barrier.reloadKeyring(), OtherRootKey);
    for (const n of [theirs, 4]) {
      barrier.seal();
      await barrier.unseal(key(n));
      assert.ok(barrier.openerOf((await barrier.read((tx) => tx.get('own/kept'))) ?? assert.fail()));
      if (n !== 4) await rotate(barrier, 4);
    }
  }
});

test('no write that commits after a rotation is under the former key, whenever it began', async () => {
  const { barrier } = await setUp();
  const order: string[] = [];
  barrier.ledger.onChange((keys) => order.push(...keys));
  const writes: Promise<void>[] = [];
  for (let n = 0; n < 400; n++) {
    writes.push(
      n === 20 ? rotate(barrier, 2) : barrier.transact(async (tx) => tx.put(`local/${n}`, utf8('x'))),
    );
    await undefined;
  }
  await Promise.all(writes);
  const later = order
    .slice(order.findIndex((name) => ROOT_KEY_ENTRIES.includes(name)))
    .filter((name) => name.startsWith('local/'));
  const terms = await Promise.all(
    later.map(async (name) => termOf((await barrier.ledger.begin().get(name)) ?? EMPTY)),
  );
  assert.deepEqual(new Set(terms), new Set([2]));
});

test('a barrier that is sealed during the commit of a rotation stays sealed', async () => {
  const { barrier } = await setUp();
  barrier.ledger.onChange(() => barrier.seal());
  await rotate(barrier, 2);
  assert.ok(barrier.sealed());
  await barrier.unseal(key(2));
});
