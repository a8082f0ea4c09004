/** A request is either honoured or refused, never ignored: namespaces, unsupported Vault fields, and nested settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openNode } from './testing/system-node.ts';

async function node() {
  const { ask, write } = await openNode();
  await write('sys/mounts/kv', { type: 'kv' });
  return { ask, write };
}

test('a cluster without namespaces refuses a request that names one, and changes nothing', async () => {
  const { ask, write } = await node();
  const from = (name: string) => ({ headers: { 'x-vault-namespace': name } });
  await write('kv/a', { of: 'root' });
  for (const operation of ['update', 'delete', 'read'] as const) {
    const { status, body } = await ask(operation, 'kv/a', { ...from('shop'), body: { of: 'shop' } });
    assert.equal(status, 404);
    assert.match(body.errors.join(), /namespace not found: "shop\/".*X-Vault-Namespace/);
  }
  for (const root of ['', '/', 'root', 'root/'])
    assert.deepEqual((await ask('read', 'kv/a', from(root))).body.data, { of: 'root' });
});

test('an auth method is enabled with its lockout, and a misspelt one is refused', async () => {
  const { ask, write } = await node();
  const enable = (user_lockout_config: object) =>
    write('sys/auth/up', { type: 'userpass', config: { user_lockout_config } });
  assert.match((await enable({ lockout_treshold: 2 })).body.errors[0], /"lockout_threshold"/);
  assert.equal((await enable({ lockout_threshold: '2', lockout_counter_reset: '1m' })).status, 204);
  const { data } = (await ask('read', 'sys/auth/up/tune')).body;
  assert.deepEqual([data.user_lockout_threshold, data.user_lockout_counter_reset_duration], [2, 60]);
});

test('a mount is refused with a version or a setting that it cannot have', async () => {
  const { write } = await node();
  for (const more of [{ plugin_version: 'v9.9.9' }, { config: '{"allowed_managed_keys":["k"]}' }])
    assert.equal((await write('sys/mounts/t', { type: 'transit', ...more })).status, 400);
  const config = { allowed_managed_keys: null, identity_token_key: '', user_lockout_config: null };
  assert.equal((await write('sys/mounts/t', { type: 'transit', plugin_version: '', config })).status, 204);
});

test('a write by name takes the id of that entity or group, and no other', async () => {
  const { write } = await node();
  for (const kind of ['entity', 'group']) {
    const { id } = (await write(`identity/${kind}/name/a`, {})).body.data;
    assert.equal((await write(`identity/${kind}/name/a`, { id })).status, 204);
    assert.equal((await write(`identity/${kind}/name/b`, { id })).status, 400);
  }
});

test('a list of KV can leave out deleted secrets, page by page', async () => {
  const { ask, write } = await node();
  await write('sys/mounts/v2', { type: 'kv-v2' });
  for (const name of ['a', 'b', 'c', 'd/x', 'e']) await write(`v2/data/${name}`, { data: '{"k":1}' });
  for (const name of ['a', 'b', 'd/x']) await ask('delete', `v2/data/${name}`);
  const list = async (query: Record<string, string>) =>
    (await ask('list', 'v2/metadata/', { query: { exclude_deleted: 'true', ...query } })).body.data.keys;
  assert.deepEqual(await list({}), ['c', 'd/', 'e']);
  assert.deepEqual(await list({ limit: '2' }), ['c', 'd/']);
  assert.equal((await list({ exclude_deleted: 'false' })).length, 5);
});

test('a misspelled restriction is refused, and nothing is stored', async () => {
  const { ask, write } = await node();
  await write('sys/auth/approle', { type: 'approle' });
  for (const [path, body, meant] of [
    ['auth/token/roles/r', { allowed_policy: 'p' }, 'allowed_policies'],
    ['auth/token/create', { 'explicit-max-ttl': '1h' }, 'explicit_max_ttl'],
    ['auth/token/create', { num_use: 1 }, 'num_uses'],
    ['auth/approle/role/r', { token_bound_cidr: '10.0.0.0/8' }, 'token_bound_cidrs'],
    ['sys/mounts/t', { type: 'transit', config: { max_lease_tll: '1h' } }, 'max_lease_ttl'],
    ['sys/audit/a', { type: 'file', options: { file_path: 'a', exlude: '[{}]' } }, 'exclude'],
  ] as const) {
    const { status, body: answer } = await write(path, body);
    assert.equal(status, 400, path);
    assert.match(answer.errors[0], new RegExp(`did you mean "${meant}"`));
  }
  for (const path of ['auth/token/roles/r', 'auth/approle/role/r'])
    assert.equal((await ask('read', path)).status, 404);
  assert.equal((await write('auth/token/roles/r', { allowed_policy: [], colour: 'red' })).status, 200);
});

test('a plugin is not deregistered without its type', async () => {
  const { ask } = await node();
  assert.match((await ask('delete', 'sys/plugins/catalog/mine')).body.errors[0], /nothing was deregistered/);
});
