import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../base/testing/env.ts';
import { mapStore } from '../../../storage/engine/testing/map-store.ts';
import { addSecretId, clearExpired, expiredSecretIds } from './secret-id.ts';

test('a custom secret ID that is registered again after the job found it expired stays', async () => {
  const [env, store] = [testEnv(), mapStore()];
  const register = () => {
    const now = env.clock.now();
    const times = { ttlMs: 1000, creationTime: now, lastUpdatedTime: now, expirationTime: now + 1000 };
    const secretId = { ...times, accessor: 'a', numUses: 0, metadata: {}, cidrList: [], tokenBoundCidrs: [] };
    return store.transact((tx) => addSecretId(tx, env, { uuid: 'role' }, { hash: 'hash', secretId }));
  };
  await register();
  await env.clock.advance(1000);
  const expired = await store.read((tx) => expiredSecretIds(tx, env.clock.now(), 10));
  assert.ok(await register());
  assert.equal(await store.transact((tx) => clearExpired(tx, expired)), 1);
  assert.equal(store.dump().length, 3);
});
