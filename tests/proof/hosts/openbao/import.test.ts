/** Imports a long-used OpenBao. Each test builds on the one before. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { AnyJson } from '../../../../tools/cluster/api.ts';
import { startSite } from '../../../../tools/cluster/builder.ts';
import { sourceEnv } from '../../../../tools/cluster/cli.ts';
import { startDatabase } from '../../../../tools/cluster/postgresql.ts';
import { must, needPrograms } from '../../../../tools/need.ts';
import { openBao } from './beside.ts';
import { type Ask, asking, liveIn, MESSAGE, ODD_PATH, TRANSIT_KEYS } from './lived-in.ts';

needPrograms('openssl');
const database = await startDatabase({ after });
await database.sql("CREATE ROLE app LOGIN; CREATE ROLE keeper LOGIN SUPERUSER PASSWORD 'of-keeper'");
const [bao, site] = await Promise.all([openBao({ after }), startSite({ after }, 'import')]);
const old = asking(bao);
const here: Ask = (...request) => site.must(...request).then((json) => json?.auth ?? json?.data);
const held = await liveIn(old, `postgresql://keeper:of-keeper@${database.address}:${database.port}/postgres`);

async function moveIn(...flags: readonly string[]) {
  const args = ['operator', 'import', '-format=json', ...flags];
  const { status, stdout, stderr } = await site.cli(args, { env: sourceEnv(bao) });
  assert.notEqual(stdout, '', stderr);
  const report = JSON.parse(stdout);
  const isComplete = !report.left_behind.some(({ omitted }: AnyJson) => omitted);
  assert.deepEqual([report.failed, status], [[], isComplete ? 0 : 2]);
  const lines = (rows: readonly AnyJson[]) => [
    ...new Set(
      rows.map(({ change = '', path }) => `${change} ${path.replace(/[0-9a-f:-]{36,}$/, 'ID')}`.trim()),
    ),
  ];
  return { changes: lines(report.changes), left: lines(report.left_behind) };
}

/** Fields that each server generates for itself. */
const OWN = ['uuid', 'running_plugin_version', 'modify_index', 'modified', 'backup_info'];

/** Normalizes a value: times to the millisecond, sorted lists, and one form for empty values. */
function plain(value: AnyJson): unknown {
  if (typeof value === 'string')
    return value.replace(/^\d{4}-\d\d-\d\dT.*Z$/, (time) => new Date(time).toISOString());
  if (typeof value !== 'object') return value;
  if (value === null || Object.keys(value).length === 0) return null;
  return Array.isArray(value)
    ? value.map(plain).sort()
    : Object.fromEntries(
        Object.entries(value)
          .filter(([name]) => name !== 'hybrid_public_key')
          .map(([name, member]) => [name, plain(member)]),
      );
}

/** Compares every field that both products show. */
async function assertSame(...paths: readonly string[]): Promise<void> {
  const differing = [];
  for (const path of paths) {
    const [theirs, ours] = await Promise.all([old('GET', path), here('GET', path)]);
    for (const name of Object.keys(theirs).filter((member) => member in ours && !OWN.includes(member))) {
      if (!isDeepStrictEqual(plain(theirs[name]), plain(ours[name])))
        differing.push(`${path} ${name}: ${JSON.stringify([theirs[name], ours[name]])}`);
    }
  }
  assert.deepEqual(differing, []);
}

async function assertKeyWorks(name: string): Promise<void> {
  const key = await old('GET', `transit/keys/${name}`);
  const first = { ...MESSAGE, key_version: 1 };
  for (const use of key.supports_signing ? ['hmac', 'sign'] : ['hmac']) {
    const proof = await old('POST', `transit/${use}/${name}`, first);
    assert.equal((await here('POST', `transit/verify/${name}`, { ...MESSAGE, ...proof })).valid, true, name);
  }
  if (!key.supports_encryption) return;
  const sealed = await old('POST', `transit/encrypt/${name}`, first);
  assert.equal(
    (await here('POST', `transit/decrypt/${name}`, { ...MESSAGE, ...sealed })).plaintext,
    MESSAGE.plaintext,
  );
  if (key.convergent_encryption)
    assert.deepEqual(await here('POST', `transit/encrypt/${name}`, first), sealed);
}

const ALWAYS_LEFT = [
  'auth/jwt/cel/role/own',
  'auth/token/accessors',
  'database/static-roles/app',
  'identity/oidc/client/wiki',
  'identity/oidc/role/shop',
  'pki/cel/roles/own',
  'pki/key/ID',
  'rabbitmq/',
  'sys/leases',
  'sys/policies/acl/own',
];

test('a dry run writes nothing, and reports what the run then does and leaves behind', async () => {
  const mounts = await here('GET', 'sys/mounts');
  const planned = await moveIn('-dry-run');
  assert.deepEqual(await here('GET', 'sys/mounts'), mounts);
  assert.deepEqual(await moveIn(), planned);
  const hidden = [
    'auth/approle/role/shop/secret-id',
    'auth/userpass/users/ann',
    'database/config/shop',
    'secret/metadata/app',
    'ssh/issuer/ID',
    'totp/keys/shop',
    'transit/keys/locked',
  ];
  assert.deepEqual(planned.left, [...ALWAYS_LEFT, ...hidden].sort());
});

test('both servers answer alike, with the same ids, accessors, version numbers and keys', async () => {
  const exported = Object.keys(TRANSIT_KEYS).slice(1);
  for (const name of exported) await assertKeyWorks(name);
  assert.equal((await site.call('POST', 'auth/userpass/login/ann', { password: 'of ann' })).status, 400);
  await assertSame(
    ...[
      'mounts/pki',
      'mounts/secret',
      'auth/userpass',
      'auth/token',
      'policies/acl/own',
      'policies/password/pin',
      'quotas/rate-limit/logins',
      'config/auditing/request-headers/x-trace',
    ].map((path) => `sys/${path}`),
    ...[
      'config',
      'data/app',
      'data/app?version=4',
      `data/${ODD_PATH}`,
      'metadata/team',
      'metadata/planned',
    ].map((path) => `secret/${path}`),
    ...[
      'entity/name/ann',
      'group/name/department',
      'group/name/outside',
      'oidc/client/wiki',
      'oidc/key/shop',
      'oidc/role/shop',
    ].map((path) => `identity/${path}`),
    ...[
      'jwt/config',
      'jwt/role/ci',
      'kubernetes/config',
      'kubernetes/role/pods',
      'cert/certs/web',
      'cert/crls/own',
      'token/roles/nightly',
      'approle/role/shop',
      'approle/role/shop/role-id',
      'userpass/users/ann',
    ].map((path) => `auth/${path}`),
    ...[
      'roles/web',
      'config/urls',
      'config/issuers',
      'issuer/issuing/json',
      `cert/${held.valid}`,
      `cert/${held.revoked}`,
    ].map((path) => `pki/${path}`),
    ...['config/shop', 'roles/reader', 'static-roles/app'].map((path) => `database/${path}`),
    ...exported.map((name) => `transit/keys/${name}`),
    'kv/deep/down/old',
    'pki/key/of-root',
    'pki/config/keys',
    'ssh/config/ca',
    'ssh/issuer/next',
    'ssh/roles/ca',
    'ssh/config/zeroaddress',
  );
});

test('with -source-raw the clients keep using the passwords, secret ids and keys that they have', async () => {
  assert.deepEqual((await moveIn('-source-raw')).left, ALWAYS_LEFT);
  const ann = await here('POST', 'auth/userpass/login/ann', { password: 'of ann' });
  assert.equal(ann.entity_id, held.entityId);
  await site.must('GET', 'secret/data/home/ann', undefined, { token: ann.client_token });
  await here('POST', 'auth/approle/login', held.login);
  await assertKeyWorks('locked');
  await assertSame(
    'secret/metadata/app',
    'ssh/config/ca',
    'ssh/issuer/next',
    'pki/issuer/issuing',
    'pki/key/of-root',
  );
  await here('POST', 'secret/undelete/app', { versions: [5] });
  assert.equal((await here('GET', 'secret/data/app?version=5')).data.version, 5);
  assert.equal((await old('POST', 'totp/code/shop', await here('GET', 'totp/code/shop'))).valid, true);
  await here('POST', 'ssh/issue/ca', { key_type: 'ed25519' });
  await here('GET', 'database/creds/reader');
  assert.equal(
    (await here('GET', 'database/static-creds/app')).password,
    (await old('GET', 'database/static-creds/app')).password,
  );
  await here('POST', 'pki/issue/web', { common_name: 'new.example.com' });
});

test('the CRLs name the same certificates, under higher numbers', async () => {
  for (const issuer of ['root', 'issuing']) {
    const list = async (ask: Ask) =>
      must('openssl', ['crl', '-text', '-noout'], (await ask('GET', `pki/issuer/${issuer}/crl`)).crl);
    const [theirs, ours] = [await list(old), await list(here)];
    const entries = (text: string) => text.match(/Serial Number: .*\n.*/g);
    const number = (text: string) => Number(/CRL Number:\s+(\d+)/.exec(text)?.[1]);
    assert.deepEqual(entries(ours), [...new Set(entries(theirs))]);
    assert.ok(number(ours) > number(theirs));
  }
});

test('a later run imports only the changes, and the next one nothing', async () => {
  await old('POST', 'secret/data/team', { data: { second: true } });
  await old('DELETE', 'secret/metadata/planned');
  await old('POST', 'transit/keys/locked/rotate');
  await old('POST', 'auth/userpass/users/ann/password', { password: 'a newer one' });
  await old('POST', 'auth/approle/role/shop', { secret_id_bound_cidrs: [] });
  await old('POST', 'auth/approle/role/shop/secret-id/destroy', held.login);
  await old('POST', 'auth/token/roles/nightly', { token_num_uses: 0, allowed_policies: [] });
  await old('POST', 'identity/group/name/team', { member_entity_ids: [] });
  await old('POST', 'pki/revoke', { serial_number: held.valid });
  assert.deepEqual((await moveIn('-source-raw')).changes, [
    'updated auth/approle/role/shop',
    'deleted auth/approle/role/shop/secret-id-accessor/ID',
    'updated auth/token/roles/nightly',
    'updated auth/userpass/users/ann',
    'updated identity/group/id/ID',
    'updated pki/cert/ID',
    'updated pki/issuer/ID',
    'deleted secret/metadata/planned',
    'updated secret/metadata/team',
    'updated transit/keys/locked',
  ]);
  await assertSame(
    'secret/data/team',
    'transit/keys/locked',
    'auth/approle/role/shop',
    'auth/token/roles/nightly',
    'identity/group/name/team',
    `pki/cert/${held.valid}`,
  );
  await here('POST', 'auth/userpass/login/ann', { password: 'a newer one' });
  assert.equal((await site.call('POST', 'auth/approle/login', held.login)).status, 400);
  assert.deepEqual((await moveIn('-source-raw')).changes, []);
});

test('a namespace is imported by itself, and removes nothing that came from elsewhere', async () => {
  await old('POST', 'sys/namespaces/team', {});
  await old('POST', 'team/sys/mounts/theirs', { type: 'kv' });
  await old('POST', 'team/theirs/a', { b: 'c' });
  const { changes } = await moveIn('-source-namespace=team');
  assert.deepEqual(
    changes.filter((line) => line.startsWith('deleted')),
    [],
  );
  assert.deepEqual(await here('GET', 'theirs/a'), { b: 'c' });
});
