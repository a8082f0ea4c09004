import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mountableTypes } from '@holdfast/api/backend-types';
import { mountedFixture, refused } from '../../kernel/testing/mounted.ts';
import { systemRoutes } from '../routes.ts';

test('the catalog lists what can be mounted, by kind and in detail', async () => {
  const { ask } = await mountedFixture(systemRoutes);
  const { data } = await ask('read', 'sys/plugins/catalog');
  const { auth, secret, detailed } = data as Record<string, unknown[]>;
  assert.deepEqual([auth, secret], [mountableTypes('auth'), mountableTypes('secret')]);
  assert.deepEqual(
    detailed?.find((plugin) => (plugin as { name: string }).name === 'transit'),
    {
      builtin: true,
      deprecation_status: 'supported',
      name: 'transit',
      type: 'secret',
      version: 'v1.18.3+builtin.vault',
    },
  );
});

test('the catalog can be queried by kind and by backend', async () => {
  const { ask } = await mountedFixture(systemRoutes);
  assert.deepEqual((await ask('list', 'sys/plugins/catalog/secret')).data, {
    keys: mountableTypes('secret'),
  });
  const { data } = await ask('read', 'sys/plugins/catalog/auth/userpass');
  assert.equal(data.name, 'userpass');
  assert.deepEqual(await ask('read', 'sys/plugins/catalog/secret/none'), { status: 404, errors: [] });
  assert.deepEqual(await ask('list', 'sys/plugins/catalog/storage'), {
    status: 400,
    errors: ['"storage" is not a supported plugin type'],
  });
});

test('everything in the catalog can really be mounted', async () => {
  const { ask, write } = await mountedFixture(systemRoutes);
  const { data } = await ask('read', 'sys/plugins/catalog');
  const { auth, secret } = data as Record<string, string[]>;
  for (const type of secret ?? []) {
    assert.deepEqual(await write(`sys/mounts/try-${type}`, { type }), { status: 204 });
  }
  for (const type of auth ?? []) {
    assert.deepEqual(await write(`sys/auth/try-${type}`, { type }), { status: 204 });
  }
});

test('a reload of mounts completes at once, and names the paths that are not mounts', async () => {
  const { write } = await mountedFixture(systemRoutes);
  const reload = (body: Record<string, unknown>) => write('sys/plugins/reload/backend', body);
  const mounts = { mounts: 'cubbyhole/,sys/auth/token' };
  assert.match(JSON.stringify((await reload(mounts)).data), /"reload_id":"[\da-f-]{36}"/);
  assert.equal((await reload({ plugin: 'kv', scope: 'global' })).status, 202);
  for (const [body, error] of [
    [{}, 'plugin or mounts must be provided'],
    [{ plugin: 'kv', mounts: 'a' }, 'plugin and mounts cannot be set at the same time'],
    [{ plugin: 'kv', scope: 'x' }, "reload scope must be omitted or 'global'"],
    [{ mounts: 'none' }, 'cannot fetch mount entry on "none/"'],
  ] as const) {
    refused(await reload(body), 400, error);
  }
});
