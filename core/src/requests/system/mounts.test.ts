import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteRemovedMounts } from '../../model/mounts/deletions.ts';
import { mountedFixture, refused } from '../kernel/testing/mounted.ts';
import { systemRoutes } from './routes.ts';

const world = () => mountedFixture(systemRoutes);

test('sys/mounts shows every mount with what clients read of it', async () => {
  const { ask } = await world();
  const table = (await ask('read', 'sys/mounts')).data;
  assert.deepEqual(Object.keys(table), ['cubbyhole/', 'identity/', 'kv/', 'secret/', 'sys/']);
  const { accessor, uuid, ...secret } = table['secret/'] ?? {};
  assert.match(String(accessor), /^kv_[0-9a-f]{8}$/);
  assert.match(String(uuid), /^[0-9a-f-]{36}$/);
  assert.deepEqual(secret, {
    config: { default_lease_ttl: 0, force_no_cache: false, max_lease_ttl: 0 },
    deprecation_status: 'supported',
    description: '',
    external_entropy_access: false,
    local: false,
    options: { version: '2' },
    plugin_version: '',
    running_plugin_version: 'v0.20.0+builtin',
    running_sha256: '',
    seal_wrap: false,
    type: 'kv',
  });
  assert.deepEqual(table['sys/']?.['config'], {
    default_lease_ttl: 0,
    force_no_cache: false,
    max_lease_ttl: 0,
    passthrough_request_headers: ['Accept'],
  });
  assert.deepEqual([table['kv/']?.['options'], table['sys/']?.['options']], [{}, null]);
});

test('sys/auth shows every auth method with its token type', async () => {
  const { ask } = await world();
  const table = (await ask('read', 'sys/auth')).data;
  assert.deepEqual(Object.keys(table), ['token/']);
  assert.equal(table['token/']?.['description'], 'token based credentials');
  assert.deepEqual(table['token/']?.['config'], {
    default_lease_ttl: 0,
    force_no_cache: false,
    max_lease_ttl: 0,
    token_type: 'default-service',
  });
});

test('a secrets engine is mounted, used, shown and unmounted, and its bytes are gone', async () => {
  const { ask, write, store } = await world();
  const body = {
    type: 'kv',
    description: 'for the team',
    options: { version: '2' },
    config: { default_lease_ttl: '1h', max_lease_ttl: '86400', listing_visibility: 'unauth' },
  };
  assert.deepEqual(await write('sys/mounts/team/kv', body), { status: 204 });
  const shown = (await ask('read', 'sys/mounts/team/kv')).data;
  assert.equal(shown['description'], 'for the team');
  assert.deepEqual(shown['config'], {
    default_lease_ttl: 3600,
    force_no_cache: false,
    listing_visibility: 'unauth',
    max_lease_ttl: 86400,
  });
  assert.equal((await write('team/kv/data/x', { data: { a: 1 } })).status, 200);
  assert.deepEqual(await ask('delete', 'sys/mounts/team/kv'), { status: 204 });
  assert.equal((await ask('read', 'team/kv/data/x')).status, 404);
  await deleteRemovedMounts(store);
  assert.equal(store.dump().filter((key) => key.includes('/logical/')).length, 0);
});

test('a missing mount gets Vault’s error text', async () => {
  const { ask } = await world();
  refused(await ask('read', 'sys/mounts/none'), 400, 'No secret engine mount at none/');
  refused(await ask('read', 'sys/auth/none'), 400, 'No auth engine at none/');
  refused(await ask('read', 'sys/mounts/none/tune'), 400, 'cannot fetch sysview for path "none/"');
  assert.deepEqual(await ask('delete', 'sys/mounts/none'), { status: 204 });
  assert.deepEqual(await ask('delete', 'sys/auth/none'), { status: 204 });
});

test('tune shows the settings in force and changes them', async () => {
  const { ask, write } = await world();
  assert.deepEqual((await ask('read', 'sys/mounts/secret/tune')).data, {
    default_lease_ttl: 2_764_800,
    description: '',
    force_no_cache: false,
    max_lease_ttl: 2_764_800,
    options: { version: '2' },
  });
  const body = { default_lease_ttl: '10m', max_lease_ttl: 3600, description: 'new' };
  assert.deepEqual(await write('sys/mounts/secret/tune', body), { status: 204 });
  assert.deepEqual((await ask('read', 'sys/mounts/secret/tune')).data, {
    default_lease_ttl: 600,
    description: 'new',
    force_no_cache: false,
    max_lease_ttl: 3600,
    options: { version: '2' },
  });
  assert.deepEqual(await write('sys/mounts/sys/tune', { max_lease_ttl: '1h' }), {
    status: 400,
    errors: ['cannot tune parameter max_lease_ttl of sys/'],
  });
});

test('auth methods are enabled, tuned through both paths, and disabled', async () => {
  const { ask, write, revoked, store } = await world();
  const body = { type: 'userpass', config: { token_type: 'batch' } };
  assert.deepEqual(await write('sys/auth/people', body), { status: 204 });
  const read = async (path: string) => (await ask('read', path)).data;
  assert.equal((await read('sys/auth/people/tune'))['token_type'], 'batch');
  await write('sys/mounts/auth/people/tune', { token_type: 'service' });
  assert.equal((await read('sys/mounts/auth/people/tune'))['token_type'], 'service');
  await write('sys/auth/people/tune', { token_type: '' });
  assert.equal((await read('sys/auth/people/tune'))['token_type'], 'default-service');
  assert.deepEqual(await ask('delete', 'sys/auth/people'), { status: 204 });
  assert.ok(store.dump().some((key) => key.startsWith('shared/core/mount-deletions/')));
  assert.deepEqual(revoked, [], 'the endpoint revokes with the real leases, not with the double');
  refused(await ask('delete', 'sys/auth/token'), 400, 'token credential backend cannot be disabled');
});

test('kv enable-versioning turns version 1 into 2 and says so', async () => {
  const { ask, write } = await world();
  await write('kv/app', { a: 1 });
  const tuned = await write('sys/mounts/kv/tune', { options: { version: '2' } });
  assert.equal(tuned.status, 200);
  assert.match(tuned.warnings?.[0] ?? '', /^Upgrading mount from version 0 to version 2\. /);
  const { data } = await ask('read', 'kv/data/app');
  assert.deepEqual(data.data, { a: 1 });
});

test('a move keeps the data, and returns an id whose status gives the result', async () => {
  const { ask, write } = await world();
  await write('secret/data/x', { data: { a: 1 } });
  const { data } = await write('sys/remount', { from: 'secret', to: 'moved/here' });
  const { migration_id } = data;
  assert.deepEqual((await ask('read', `sys/remount/status/${migration_id}`)).data, {
    migration_id,
    migration_info: { source_mount: 'secret/', target_mount: 'moved/here/', status: 'success' },
  });
  assert.equal((await ask('read', 'secret/data/x')).status, 404);
  assert.deepEqual((await ask('read', 'moved/here/data/x')).data.data, { a: 1 });
  assert.deepEqual(await ask('read', 'sys/remount/status/none'), { status: 404, errors: [] });
  assert.deepEqual(await write('sys/remount', { from: 'secret' }), {
    status: 400,
    errors: ["both 'from' and 'to' path must be specified as a string"],
  });
});

test('the record of moves stays small', async () => {
  const { write, store } = await world();
  let at = 'secret';
  for (let i = 0; i < 70; i++) {
    await write('sys/remount', { from: at, to: `place-${i}` });
    at = `place-${i}`;
  }
  assert.equal(store.dump().filter((key) => key.startsWith('shared/core/mount-migrations/')).length, 64);
});

test('the settings of a mount are shown where they were set', async () => {
  const { ask, write } = await mountedFixture(systemRoutes);
  const lists = {
    audit_non_hmac_request_keys: ['a'],
    audit_non_hmac_response_keys: ['b'],
    passthrough_request_headers: ['c'],
    allowed_response_headers: ['d'],
    listing_visibility: 'hidden',
  };
  const body = { type: 'kv', external_entropy_access: true, config: { ...lists, force_no_cache: true } };
  await write('sys/mounts/full', body);
  const shown = (await ask('read', 'sys/mounts/full')).data;
  assert.deepEqual(shown['config'], {
    default_lease_ttl: 0,
    max_lease_ttl: 0,
    force_no_cache: true,
    ...lists,
  });
  const tune = (await ask('read', 'sys/mounts/full/tune')).data;
  assert.deepEqual(
    Object.keys(lists).map((name) => tune[name]),
    Object.values(lists),
  );
  assert.deepEqual([tune['external_entropy_access'], tune['force_no_cache']], [true, true]);
  const plain = (await ask('read', 'sys/mounts/kv/tune')).data;
  assert.equal('external_entropy_access' in plain, false);
});

test('an auth method is shown by its path, and a missing one is an error', async () => {
  const { ask } = await mountedFixture(systemRoutes);
  const { data } = await ask('read', 'sys/auth/token');
  assert.equal(data['type'], 'token');
  refused(await ask('read', 'sys/auth/none'), 400, 'No auth engine at none/');
});
