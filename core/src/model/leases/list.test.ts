import assert from 'node:assert/strict';
import { test } from 'node:test';
import { putJson } from '../../storage/barrier/json-entry.ts';
import { mapStore } from '../../storage/engine/testing/map-store.ts';
import { leaseKey } from '../tokens/keys.ts';
import { irrevocableLeases } from './list.ts';

test('the leases of many tokens hide no irrevocable lease', async () => {
  const store = mapStore();
  const ids = ['accounts/a', 'auth0/b', 'database/c'];
  await store.transact(async (tx) => {
    for (let n = 0; n < 10_500; n++) putJson(tx, leaseKey(`auth/token/create/h${n}`), { kind: 'auth' });
    for (const id of ids) putJson(tx, leaseKey(id), { kind: 'secret', id, irrevocable: true });
  });
  const found = await store.read((tx) => irrevocableLeases(tx, 10));
  assert.deepEqual(
    found.map(({ id }) => id),
    ids,
  );
});
