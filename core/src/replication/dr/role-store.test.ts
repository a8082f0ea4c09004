import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AssertionError } from '../../base/assert.ts';
import { testEnv } from '../../base/testing/env.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { memoryBarrier } from '../../storage/seal/testing/memory-barrier.ts';
import { RoleStore, readRole } from './role-store.ts';
import { type FencedState, fenceIn, type PrimaryRow, ROLE_KEY, type SecondaryRow } from './rows.ts';

const CERTIFICATE = { certificate: '', privateKey: '' };
const PRIMARY: PrimaryRow = {
  mode: 'primary',
  setId: 'set',
  primaryClusterAddr: '',
  authority: CERTIFICATE,
  server: CERTIFICATE,
  fence: undefined,
  announceTo: undefined,
};
const IDLE: SecondaryRow = { mode: 'secondary', setId: 'set', link: undefined };
const FENCE: FencedState = { time: 1, reason: 'log', epoch: undefined, from: 'b' };

async function primaryStore() {
  const env = testEnv();
  const { barrier } = await memoryBarrier(env);
  const rootKey = env.entropy.bytes(32);
  await barrier.initialize(rootKey, async () => undefined, 'a');
  await barrier.unseal(rootKey);
  const store = new RoleStore(barrier);
  await barrier.transact(async (tx) => store.change(tx, 'enable-primary', PRIMARY));
  return { barrier, store };
}

test('a change shows in memory when it commits, and not when its transaction fails', async () => {
  const { barrier, store } = await primaryStore();
  const failing = barrier.transact(async (tx) => {
    store.change(tx, 'demote', IDLE);
    throw new Error('no commit');
  });
  await assert.rejects(failing, /no commit/);
  assert.equal(store.role(), 'primary');
  await barrier.transact(async (tx) => store.change(tx, 'demote', IDLE));
  assert.equal(store.role(), 'idle');
  assert.equal((await barrier.read(readRole)).mode, 'secondary');
});

test('a change that the role table does not allow is an assertion error, and stores nothing', async () => {
  const { barrier, store } = await primaryStore();
  for (const transition of ['promote', 'disable-primary', 'finish-bootstrap'] as const) {
    await assert.rejects(
      barrier.transact(async (tx) => store.change(tx, transition, IDLE)),
      AssertionError,
    );
    await assert.rejects(store.stage(barrier, transition, IDLE), AssertionError);
  }
  assert.equal((await barrier.read(readRole)).mode, 'primary');
});

test('an amendment for a mode that the cluster has left changes nothing', async () => {
  const { barrier, store } = await primaryStore();
  await store.amend('secondary', (row) => ({ ...row, grantsLeaseMs: 5 }));
  assert.deepEqual(store.row(), PRIMARY);
  assert.equal('grantsLeaseMs' in (await barrier.read(readRole)), false);
});

test('a primary is fenced only with a frozen ledger, and no amendment removes the fence', async () => {
  const { barrier, store } = await primaryStore();
  await assert.rejects(store.fence(FENCE), AssertionError);
  await barrier.ledger.freeze(new Error('fenced'));
  await store.fence(FENCE);
  await assert.rejects(
    store.amend('primary', (row) => ({ ...row, fence: undefined })),
    AssertionError,
  );
  assert.equal(store.role(), 'fenced');
});

test('a fence that could not be stored outlasts a later amendment', async (t) => {
  const { barrier, store } = await primaryStore();
  await barrier.ledger.freeze(new Error('fenced'));
  t.mock.method(barrier, 'transact', () => Promise.reject(new Error('disk full')), { times: 1 });
  await assert.rejects(store.fence(FENCE), /disk full/);
  await store.amend('primary', (row) => ({ ...row, copied: true }));
  assert.deepEqual(fenceIn(store.row()), FENCE);
});

test('rows keep the field names that earlier releases read and write', async () => {
  const { barrier, store } = await primaryStore();
  await store.amend('primary', (row) => ({ ...row, formerSecondaries: [] }));
  const stored = await barrier.read((tx) => getJson<object>(tx, ROLE_KEY));
  assert.deepEqual(Object.keys(stored ?? {}), [
    'mode',
    'setId',
    'primaryClusterAddr',
    'authority',
    'server',
    'witnesses',
  ]);

  const reign = { authority: CERTIFICATE, server: CERTIFICATE, secondaries: [] };
  await barrier.transact(async (tx) => putJson(tx, ROLE_KEY, { mode: 'secondary', setId: 'set', reign }));
  await store.load();
  assert.deepEqual(store.row(), { mode: 'secondary', setId: 'set', formerPrimary: reign });
});

test('a primary that is being demoted is stored with a fence, which only an earlier release sees', async () => {
  const { barrier, store } = await primaryStore();
  const storedFence = async () => (await barrier.read((tx) => getJson<PrimaryRow>(tx, ROLE_KEY)))?.fence;
  await store.amend('primary', (row) => ({ ...row, demoting: 5 }));
  await store.load();
  assert.deepEqual([store.role(), (await storedFence())?.time], ['primary', 5]);
  await store.amend('primary', (row) => ({ ...row, demoting: undefined }));
  assert.equal(await storedFence(), undefined);
  await store.amend('primary', (row) => ({ ...row, demoting: 5, fence: FENCE }));
  await store.load();
  assert.equal(store.role(), 'fenced');
});
