/** What OpenBao has and Vault lacks: recursive lists, tokens that are bound to their login's address, check-and-set of metadata. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../base/bytes.ts';
import type { Json, Request } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { mountPrefix } from '../model/mounts/mount.ts';
import { findMount } from '../model/mounts/table.ts';
import { RecoveryWorld } from '../testing/recovery.ts';

async function start(mounts: Readonly<Record<string, string>>) {
  const { world, a } = await RecoveryWorld.with(mounts);
  const ask = async (operation: Request['operation'], path: string, more: Partial<Request> = {}) => {
    const { status, body } = await world.settle(
      a.vault.handle(testRequest({ operation, path, token: a.keys.root, ...more })),
    );
    return { status, ...JSON.parse(text(body) || '{}') };
  };
  const scan = (path: string, query: Request['query'] = {}, token = a.keys.root) =>
    ask('list', path, { token, query: { ...query, scan: ['true'] } });
  const prefixOf = async (path: string) =>
    mountPrefix((await a.vault.core.store.read((tx) => findMount(tx, path)))?.mount ?? assert.fail());
  return { world, a, ask, scan, prefixOf };
}

test('a scan lists both versions of KV recursively, in pages, and in a snapshot', async () => {
  const { world, a, ask, scan } = await start({ kv: 'kv' });
  for (const name of ['a', 'a/c/d', 'z']) await a.write(`kv/${name}`, { v: 1 });
  assert.deepEqual((await scan('kv/')).data.keys, ['a', 'a/c/d', 'z']);
  await a.write('sys/mounts/kv/tune', { options: { version: '2' } });
  await a.write('kv/data/a/b', { data: {} });
  const { id } = await world.snapshot(a);
  const keys = async (query: Request['query']) => (await scan('kv/metadata/', query)).data.keys;
  assert.deepEqual(await keys({ after: ['a'], limit: ['2'] }), ['a/b', 'a/c/d']);
  assert.partialDeepStrictEqual((await scan('kv/detailed-metadata/a/')).data, {
    keys: ['b', 'c/d'],
    key_info: { 'c/d': { current_version: 1 } },
  });
  await ask('delete', 'kv/data/a/b');
  await ask('delete', 'kv/metadata/z');
  assert.deepEqual(await keys({ exclude_deleted: ['true'], limit: ['2'] }), ['a', 'a/c/d']);
  assert.deepEqual(await keys({ read_snapshot_id: [id] }), ['a', 'a/b', 'a/c/d', 'z']);
  assert.deepEqual((await scan('kv/metadata/none/')).data, {});
  assert.equal((await scan('sys/policies/acl/')).status, 405);
});

test('the capabilities list and scan do not imply each other', async () => {
  const { world, a, ask, scan } = await start({ kv: 'kv' });
  for (const name of ['l/x', 's/x']) await a.write(`kv/${name}`, { v: 1 });
  const token = await world.token(a, { 'kv/l/*': 'read list', 'kv/s': 'scan' });
  assert.equal((await scan('kv/l/', {}, token)).status, 403);
  assert.equal((await scan('kv/s/', {}, token)).status, 200);
  assert.equal((await ask('list', 'kv/s/', { token })).status, 403);
});

test('a scan leaves out what a rule further down closes, and its pages stay full', async () => {
  const { world, a, ask, scan } = await start({ v1: 'kv', v2: 'kv-v2' });
  const names = ['a', 'drop/x', 'hr/1', 'hr/2', 'hr/3/x', 'hr/open/x', 'one', 'y/x', 'z'];
  for (const name of names) {
    await a.write(`v1/${name}`, { v: 1 });
    await a.write(`v2/data/${name}`, { data: { v: 1 } });
  }
  const rules = (base: string) => ({
    [`${base}hr/*`]: 'deny',
    [`${base}hr/open/*`]: 'list',
    [`${base}one`]: 'deny',
  });
  const token = await world.token(a, {
    ...{ 'v1/*': 'list scan', 'v2/*': 'list scan', 'v1/drop/*': 'create', 'v2/+/drop/*': 'create' },
    ...{ 'v2/metadata/drop/*': 'create', 'v2/detailed-metadata/drop/*': 'create' },
    ...rules('v1/'),
    ...rules('v2/metadata/'),
  });
  for (const path of ['v1/', 'v2/metadata/', 'v2/detailed-metadata/']) {
    const keys = async (query: Request['query']) => (await scan(path, query, token)).data.keys;
    assert.deepEqual(await keys({}), ['a', 'hr/open/x', 'y/x', 'z'], path);
    assert.deepEqual(await keys({ limit: ['2'] }), ['a', 'hr/open/x']);
    assert.deepEqual(await keys({ limit: ['1'], after: ['hr/open/x'] }), ['y/x']);
  }
  assert.equal((await ask('list', 'v2/detailed-metadata/hr/', { token })).status, 403);
  const { key_info } = (await ask('list', 'v2/detailed-metadata/', { token })).data;
  assert.deepEqual([key_info.a.current_version, key_info.one], [1, {}]);
  const ofTop = await world.token(a, { 'v1/': 'scan' });
  assert.deepEqual((await scan('v1/', {}, ofTop)).data.keys, names);
});

test('a scan of namespaces leaves out those that a policy denies', async () => {
  const { world, a, scan } = await start({});
  for (const path of ['a', 'b', 'c', 'a/x', 'b/x', 'c/x'])
    await a.write(path.replace(/(?=\w$)/, 'sys/namespaces/'), {});
  const token = await world.token(a, {
    'sys/namespaces/*': 'scan',
    'b/*': 'deny',
    'sys/namespaces/c': 'deny',
  });
  assert.deepEqual((await scan('sys/namespaces/', {}, token)).data.keys, ['a/', 'a/x/', 'b/']);
});

test('a scan of namespaces names the descendants from its own namespace', async () => {
  const { a, ask, scan } = await start({});
  for (const parent of ['', 'n/', 'n/n/']) await a.write(`${parent}sys/namespaces/n`, {});
  assert.deepEqual((await scan('n/sys/namespaces/')).data.keys, ['n/', 'n/n/']);
  assert.deepEqual((await ask('list', 'n/sys/namespaces/')).data.keys, ['n/']);
});

test('token_strictly_bind_ip binds service and batch tokens to the address of the login', async () => {
  const { a, ask } = await start({});
  await a.write('sys/auth/approle', { type: 'approle', local: true });
  const role = 'auth/approle/role/r';
  await a.write(role, { role_id: 'r', token_strictly_bind_ip: false });
  await a.write(role, { token_strictly_bind_ip: true });
  assert.equal((await ask('update', role, { body: { token_bound_cidrs: '10.0.0.0/8' } })).status, 400);
  const login = async (remoteAddress: string, ofSecretId: Json = {}) => {
    const secret_id = (await a.write(`${role}/secret-id`, ofSecretId)).text('data.secret_id');
    return ask('update', 'auth/approle/login', { remoteAddress, body: { role_id: 'r', secret_id } });
  };
  for (const [token_type, own, other] of [
    ['service', '10.0.0.1', '10.0.0.2'],
    ['batch', 'fd00::1', 'fd00::2'],
  ] as const) {
    await a.write(role, { token_type });
    const token = (await login(own, { token_bound_cidrs: '10.0.0.0/8,fd00::/8' })).auth.client_token;
    assert.equal((await ask('read', 'auth/token/lookup-self', { token, remoteAddress: own })).status, 200);
    assert.equal((await ask('read', 'auth/token/lookup-self', { token, remoteAddress: other })).status, 403);
  }
  assert.equal((await login('10.1.0.1', { token_bound_cidrs: '10.0.0.0/16' })).status, 403);
  assert.equal((await login('')).status, 403);
});

test('metadata_cas must match, and the secret or the mount can require it', async () => {
  const { a, ask } = await start({ kv: 'kv-v2' });
  await a.write('kv/data/a', { data: {} });
  for (const [operation, path, given, status] of [
    ['update', 'metadata/new', { metadata_cas: 1 }, 400],
    ['update', 'metadata/a', { metadata_cas: 0, metadata_cas_required: true }, 204],
    ['update', 'metadata/a', { metadata_cas: 0 }, 400],
    ['update', 'data/a', { data: {} }, 200],
    ['patch', 'metadata/a', { metadata_cas_required: false }, 400],
    ['patch', 'metadata/a', { metadata_cas: 1, metadata_cas_required: false }, 204],
    ['update', 'metadata/a', {}, 204],
    ['update', 'config', { metadata_cas_required: true }, 204],
    ['update', 'config', {}, 204],
    ['update', 'metadata/new', {}, 400],
    ['update', 'metadata/a', { metadata_cas: 3, metadata_cas_required: false }, 200],
  ] as const) {
    const answer = await ask(operation, `kv/${path}`, { body: { max_versions: 3, ...given } });
    assert.equal(answer.status, status, `${path} ${JSON.stringify(given)}`);
  }
});

test('parameters of a path are obeyed in the body, within the same policy rules', async () => {
  const { world, a, ask } = await start({ t: 'transit' });
  await a.write('t/keys/k', { type: 'ecdsa-p256', exportable: true, allow_plaintext_backup: true });
  const data = async (path: string, body: Json) => (await a.write(path, body)).at('data');
  const [input, urlalgorithm] = ['YQ==', 'sha2-512'];
  for (const path of ['sys/tools/hash', 't/hash', 't/hmac/k'])
    assert.deepEqual(await data(path, { input, urlalgorithm }), await data(`${path}/sha2-512`, { input }));
  for (const path of ['t/sign/k', 't/hmac/k']) {
    const proof = Object(await data(path, { input, urlalgorithm }));
    for (const given of [urlalgorithm, '']) {
      const answer = await a.write('t/verify/k', { ...proof, input, urlalgorithm: given });
      assert.equal(answer.at('data.valid'), given !== '');
    }
  }
  for (const path of ['sys/tools/random', 't/random/all']) {
    for (const [urlbytes, length] of [
      ['3', 4],
      ['', 44],
    ] as const)
      assert.equal((await a.write(path, { urlbytes })).text('data.random_bytes').length, length);
  }
  const backup = (await a.read('t/backup/k')).text('data.backup');
  const token = await world.token(a, { 't/restore': 'update', 't/restore/no': 'deny' });
  for (const [name, status] of [
    ['copy', 204],
    ['', 204],
    ['no', 403],
    ['a/b', 404],
  ] as const)
    assert.equal(
      (await ask('update', 't/restore', { token, body: { backup, name, force: true } })).status,
      status,
    );
  assert.deepEqual((await ask('list', 't/keys/')).data.keys, ['copy', 'k']);
});

test('fields that 0.3.0 ignored still pass, unless they restrict', async () => {
  const { a, ask } = await start({ pki: 'pki', ssh: 'ssh', 'auth/jwt': 'jwt' });
  const csr = { common_name: 'a', key_type: 'ec', not_before: '2999-01-01T00:00:00Z' };
  for (const [path, body] of Object.entries({
    'sys/config/cors': { allowed_origins: 'https://a.test', allow_credentials: true },
    'auth/jwt/role/r': {
      role_type: 'jwt',
      user_claim: 'sub',
      bound_subject: 'a',
      oauth2_metadata: 'id_token',
    },
    'pki/config/crl': { allow_expired_cert_revocation: true },
    'pki/roles/r': { allow_globs_in_identity_templates: true },
    'pki/intermediate/generate/internal': csr,
    'ssh/config/ca': { key_type: 'ed25519', issuer_name: 'first' },
  }))
    await a.write(path, body);
  assert.equal((await ask('update', 'pki/root/generate/internal', { body: csr })).status, 400);
  assert.equal((await a.read('ssh/issuer/default')).at('data.issuer_name'), 'first');
  for (const [given, kept] of [
    [{ safety_buffer: 60, revoked_safety_buffer: 30 }, 60],
    [{ revoked_safety_buffer: 90 }, 90],
  ] as const)
    assert.equal((await a.write('pki/config/auto-tidy', given)).at('data.safety_buffer'), kept);
  await a.write('pki/tidy', { safety_buffer: 60, revoked_safety_buffer: 90 });
  assert.equal((await a.read('pki/tidy-status')).at('data.safety_buffer'), 90);
});
