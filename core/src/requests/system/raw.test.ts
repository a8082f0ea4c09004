import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { openNode } from './testing/system-node.ts';

async function client(rawStorageEndpoint: boolean) {
  const { ask } = await openNode({ rawStorageEndpoint });
  return async (operation: OperationName, key: string, body = {}, query = {}) => {
    const answer = await ask(operation, `sys/raw${key === '' ? '' : `/${key}`}`, { body, query });
    return [answer.status, answer.body.data];
  };
}

test('entries are listed, read, written and deleted in plaintext', async () => {
  const ask = await client(true);
  assert.deepEqual(await ask('list', ''), [200, { keys: ['local/', 'shared/'] }]);
  const [status, listed] = await ask('list', 'shared/core');
  assert.equal(status, 200);
  assert.ok(listed.keys.includes('mounts'));
  const [, mounts] = await ask('read', 'shared/core/mounts');
  assert.match(mounts.value, /identity/);

  assert.deepEqual(await ask('update', 'shared/x/a', { value: 'é' }), [204, undefined]);
  assert.deepEqual(await ask('read', 'shared/x/a'), [200, { value: 'é' }]);
  assert.deepEqual(await ask('read', 'shared/x/a', {}, { encoding: 'base64' }), [200, { value: 'w6k=' }]);
  assert.deepEqual(await ask('update', 'shared/x/b', { value: '/w==', encoding: 'base64' }), [
    204,
    undefined,
  ]);
  assert.equal((await ask('read', 'shared/x/b'))[0], 400, 'bytes that are no text are not shown damaged');
  assert.deepEqual(await ask('list', 'shared/x'), [200, { keys: ['a', 'b'] }]);
  assert.deepEqual(await ask('delete', 'shared/x/a'), [204, undefined]);
  assert.equal((await ask('read', 'shared/x/a'))[0], 404);
});

test("the keys of the storage, and this cluster's own entries, cannot be accessed", async () => {
  const ask = await client(true);
  for (const key of ['shared/core/keyring', 'shared/core/sealed-root-key', 'own/core/cluster', 'own']) {
    for (const operation of ['read', 'update', 'delete', 'list'] as const) {
      assert.equal((await ask(operation, key, { value: 'x' }))[0], 400, `${operation} ${key}`);
    }
  }
  assert.equal((await ask('update', 'core/mounts', { value: 'x' }))[0], 400, 'no key of this layout');
  assert.equal((await ask('read', 'core/mounts'))[0], 404);
});

test('without raw_storage_endpoint there is no such path', async () => {
  const ask = await client(false);
  for (const operation of ['read', 'update', 'delete', 'list'] as const) {
    assert.equal((await ask(operation, 'shared/core/mounts', { value: 'x' }))[0], 404, operation);
  }
});
