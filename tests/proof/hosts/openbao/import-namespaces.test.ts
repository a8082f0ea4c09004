/** Imports the namespaces of an OpenBao. Each test builds on the one before. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { passcodeOf } from '../../../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { type Site, startSite } from '../../../../tools/cluster/builder.ts';
import { sourceEnv } from '../../../../tools/cluster/cli.ts';
import { runInProcess } from '../../../../tools/cluster/cli-in-process.ts';
import { until } from '../../../../tools/cluster/node.ts';
import { openBao } from './beside.ts';
import { asking } from './lived-in.ts';

const [bao, site, other] = await Promise.all([
  openBao({ after }, () => 'raw_storage_endpoint = true'),
  startSite({ after }, 'import'),
  startSite({ after }, 'subtree'),
]);
const old = asking(bao);
const FROM_BAO = sourceEnv(bao);

await old('POST', 'sys/namespaces/shop', { custom_metadata: { owner: 'ann' } });
await old('POST', 'shop/sys/namespaces/pay', {});
await old('POST', 'sys/namespaces/lab', {});
for (const at of ['shop/', 'shop/pay/', 'lab/']) {
  await old('POST', `${at}sys/mounts/kv`, { type: 'kv' });
  await old('POST', `${at}kv/app`, { of: at });
}
await old('POST', 'shop/pay/sys/policies/acl/reader', { policy: 'path "kv/*" { capabilities = ["read"] }' });
await old('POST', 'shop/pay/sys/auth/userpass', { type: 'userpass' });
await old('POST', 'shop/pay/auth/userpass/users/bob', { password: 'of-bob' });
const bob = (await old('POST', 'shop/pay/auth/userpass/login/bob', { password: 'of-bob' })).entity_id;
await old('POST', 'shop/pay/identity/group', {
  name: 'readers',
  policies: ['reader'],
  member_entity_ids: [bob],
});

const cli = (to: Site, flags: readonly string[], source = FROM_BAO) =>
  runInProcess(['operator', 'import', ...flags], { ...to.node.clientEnv(to.rootToken), ...source });

async function moveIn(...flags: readonly string[]) {
  const { status, stdout, stderr } = await cli(site, ['-source-raw', '-format=json', ...flags]);
  assert.notEqual(stdout, '', stderr);
  const { changes, failed } = JSON.parse(stdout);
  return {
    status,
    changes: changes.map(({ change, path }: AnyJson) => `${change} ${path}`),
    failed: failed.map(({ path, reason }: AnyJson) => `${path}: ${reason}`).join('\n'),
  };
}

async function assertBobReads(at: Site, namespace: string): Promise<void> {
  const { auth } = await at.must('POST', `${namespace}auth/userpass/login/bob`, { password: 'of-bob' });
  assert.equal(auth.entity_id, bob);
  const data = await at.read(`${namespace}kv/app`, auth.client_token);
  assert.deepEqual(data, { of: 'shop/pay/' });
}

test('a dry run reports what the run then creates in every namespace, and a second run changes nothing', async () => {
  const planned = await moveIn('-dry-run');
  assert.equal(await site.statusOf('sys/namespaces/shop'), 404);
  assert.deepEqual([planned.failed, planned.status], ['', 0]);
  assert.deepEqual(await moveIn(), planned);
  for (const path of ['sys/namespaces/shop/', 'shop/sys/namespaces/pay/', 'shop/pay/kv/app'])
    assert.ok(planned.changes.includes(`created ${path}`), path);
  assert.deepEqual((await site.read('sys/namespaces/shop')).custom_metadata, { owner: 'ann' });
  for (const at of ['shop/', 'lab/']) assert.deepEqual(await site.read(`${at}kv/app`), { of: at });
  await assertBobReads(site, 'shop/pay/');
  assert.deepEqual(await moveIn(), { status: 0, changes: [], failed: '' });
});

test('a locked or sealed namespace fails its item, and the others go on', async () => {
  await old('POST', 'lab/kv/app', { of: 'later' });
  const { unlock_key } = await old('POST', 'sys/namespaces/api-lock/lock/shop', {});
  const seal = 'seal "shamir" {\n shares = 1\n threshold = 1\n}';
  await old('POST', 'sys/namespaces/safe', { seal });
  const { status, changes, failed } = await moveIn();
  assert.deepEqual([status, changes], [2, ['updated lab/kv/app']]);
  assert.match(failed, /^sys\/namespaces\/shop\/: the namespace is locked on the source server/m);
  assert.match(failed, /^sys\/namespaces\/safe\/: .*namespace is sealed/m);
  await assertBobReads(site, 'shop/pay/');
  assert.equal((await moveIn('-exclude=shop', '-exclude=sys/namespaces/safe')).status, 0);
  await old('POST', 'sys/namespaces/api-lock/unlock/shop', { unlock_key });
});

test('-exclude names a path in one namespace, or in all', async () => {
  for (const at of ['shop/', 'shop/pay/', 'lab/']) await old('POST', `${at}kv/new`, { a: 'b' });
  const changes = async (path: string) =>
    (await moveIn('-dry-run', '-exclude=safe/', `-exclude=${path}`)).changes;
  assert.deepEqual(await changes('shop/kv/'), ['created lab/kv/new', 'created shop/pay/kv/new']);
  assert.deepEqual(await changes('*/kv/'), []);
});

test('a namespace that was created here gets nothing without -overwrite', async () => {
  await old('POST', 'sys/namespaces/taken', {});
  await old('POST', 'taken/sys/mounts/kv', { type: 'kv' });
  await site.must('POST', 'sys/namespaces/taken', {});
  assert.match((await moveIn('-exclude=safe')).failed, /^sys\/namespaces\/taken\/: it already exists/m);
  assert.equal((await site.read('taken/sys/mounts'))['kv/'], undefined);
});

test('one subtree is imported into another, which has to exist', async () => {
  const flags = ['-source-raw', '-source-namespace=shop', '-namespace=retail'];
  assert.match((await cli(other, flags)).stderr, /namespace not found: "retail\/".*namespace create/s);
  await other.must('POST', 'sys/namespaces/retail', {});
  const { status, stdout } = await cli(other, flags);
  assert.equal(status, 0, stdout);
  assert.match(stdout, /^From namespace shop\/ to namespace retail\/.*^pay\/kv\/ /ms);
  await assertBobReads(other, 'retail/pay/');
  assert.deepEqual((await other.read('sys/namespaces?list=true')).keys, ['retail/']);
});

test('a cluster is not imported into one of its own namespaces', async () => {
  const { VAULT_ADDR = '', VAULT_CACERT = '' } = other.node.clientEnv();
  const itself = {
    VAULT_SOURCE_ADDR: VAULT_ADDR,
    VAULT_SOURCE_CACERT: VAULT_CACERT,
    VAULT_SOURCE_TOKEN: other.rootToken,
  };
  assert.match((await cli(other, ['-namespace=retail'], itself)).stderr, /the same cluster/);
});

test('a namespace that is gone on the source stays until -overwrite, and a recreated one is not merged', async () => {
  const gone = async (path: string) => {
    await old('DELETE', path);
    const asked = { method: 'GET', path, body: undefined, token: bao.rootToken, headers: {} };
    await until(`${path} is deleted`, async () => (await bao.ask(asked)).status === 404);
  };
  for (const path of ['shop/sys/namespaces/pay', 'sys/namespaces/shop', 'sys/namespaces/lab'])
    await gone(path);
  await old('POST', 'sys/namespaces/lab', {});
  const { failed } = await moveIn('-exclude=safe', '-exclude=taken');
  assert.match(failed, /^sys\/namespaces\/shop\/: the namespace no longer exists on the source server/m);
  assert.match(failed, /^lab\/: the namespace was deleted and created again/m);
  await assertBobReads(site, 'shop/pay/');
  await site.must('DELETE', 'sys/namespaces/lab');
  assert.equal((await moveIn('-exclude=safe', '-overwrite', '-yes')).failed, '');
  assert.deepEqual((await site.read('sys/namespaces?list=true')).keys, ['lab/', 'taken/']);
});

test('an MFA enrollment in a namespace arrives, and so does a KV mount whose salt looks compressed', async () => {
  await old('POST', 'lab/sys/auth/userpass', { type: 'userpass' });
  await old('POST', 'lab/auth/userpass/users/eve', { password: 'of-eve' });
  const login = ['POST', 'lab/auth/userpass/login/eve', { password: 'of-eve' }] as const;
  const { entity_id } = await old(...login);
  const { method_id } = await old('POST', 'lab/identity/mfa/method/totp', { issuer: 'lab' });
  const { url } = await old('POST', 'lab/identity/mfa/method/totp/admin-generate', { method_id, entity_id });
  const enforcement = { mfa_method_ids: [method_id], auth_method_types: ['userpass'] };
  await old('POST', 'lab/identity/mfa/login-enforcement/all', enforcement);

  await old('POST', 'sys/mounts/salted', { type: 'kv-v2' });
  await until('KV has started', () => old('GET', 'salted/config').catch(() => false));
  const folder = `sys/raw/logical/${(await old('GET', 'sys/mounts/salted')).uuid}/`;
  const [inner] = (await old('GET', `${folder}?list=true`)).keys;
  await old('POST', `${folder}${inner}salt`, { value: '4 is the mark of LZ4' });
  await old('POST', 'salted/data/db', { data: { password: 'deleted' } });
  await old('DELETE', 'salted/data/db');

  assert.equal((await moveIn('-exclude=safe')).failed, '');
  const headers = { 'x-vault-mfa': `${method_id}:${passcodeOf(url, Date.now())}` };
  assert.notEqual((await site.must(...login, { headers })).auth.client_token, '');
  await site.must('POST', 'salted/undelete/db', { versions: [1] });
  assert.deepEqual((await site.read('salted/data/db')).data, { password: 'deleted' });
});
