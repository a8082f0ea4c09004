/** `operator import` from Vault's real server creates nothing that is weaker than its source. Each test builds on the one before. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { passcodeOf } from '../../../core/src/backends/engines/identity/mfa/testing/passcode.ts';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { sourceEnv } from '../../../tools/cluster/cli.ts';
import { runInProcess } from '../../../tools/cluster/cli-in-process.ts';
import { startMoto } from '../moto.ts';
import { vaultServer } from './openbao/beside.ts';

const NOBODY = 'http://127.0.0.1:1';

const [vault, site] = await Promise.all([
  vaultServer({ after }, 'max_lease_ttl = "48h"\ndefault_lease_ttl = "2h"\nraw_storage_endpoint = true'),
  startSite({ after }, 'import'),
]);
const old = async (path: string, body: object = {}) => (await vault.must('POST', path, body)).data;
const isHere = async (path: string) => (await site.statusOf(path)) === 200;

async function moveIn(...flags: readonly string[]) {
  const env = { ...site.node.clientEnv(site.rootToken), ...sourceEnv(vault) };
  const { status, stdout, stderr } = await runInProcess(
    ['operator', 'import', '-format=json', ...flags],
    env,
  );
  assert.notEqual(stdout, '', stderr);
  const report = JSON.parse(stdout);
  const paths = (rows: readonly AnyJson[]) => rows.map(({ path }) => path.replace(/[0-9a-f-]{36}$/, 'ID'));
  const omitted = report.left_behind.filter((row: AnyJson) => row.omitted);
  return { status, report, failed: paths(report.failed), omitted: paths(omitted), told: stderr };
}

async function userpass(path: string, user: object = {}): Promise<string> {
  await old(`sys/auth/${path}`, { type: 'userpass' });
  await old(`auth/${path}/users/ann`, { password: 'p', ...user });
  return (await vault.must('GET', `sys/auth/${path}`)).data.accessor;
}

test('an ordinary item of each kind arrives, with the lockout and the lease TTLs of the old server', async () => {
  for (const type of ['pki', 'ssh', 'transit', 'database', 'aws']) await old(`sys/mounts/${type}`, { type });
  for (const type of ['approle', 'cert', 'github', 'jwt', 'kubernetes'])
    await old(`sys/auth/${type}`, { type });
  const certificate = readFileSync(vault.caFile, 'utf8');
  const items = {
    'pki/root/generate/internal': { common_name: 'root', key_type: 'ec' },
    'pki/roles/r': { allowed_domains: 'example.com' },
    'ssh/config/ca': { key_type: 'ed25519' },
    'ssh/roles/ca': {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_user_key_lengths: { rsa: 4096 },
    },
    'ssh/roles/otp': { key_type: 'otp', default_user: 'u', cidr_list: '10.0.0.0/8' },
    'transit/keys/k': { exportable: true },
    'database/config/c': {
      plugin_name: 'postgresql-database-plugin',
      connection_url: 'postgresql://{{username}}:{{password}}@127.0.0.1:1/db',
      username: 'u',
      password: 'p',
      allowed_roles: 'r',
      verify_connection: false,
    },
    'database/roles/r': { db_name: 'c', creation_statements: 'SELECT 1' },
    'aws/config/root': { access_key: 'AKIA', secret_key: 's', iam_endpoint: NOBODY, sts_endpoint: NOBODY },
    'aws/config/lease': { lease: '1h', lease_max: '2h' },
    'aws/roles/user': {
      credential_type: 'iam_user',
      policy_arns: 'a',
      iam_tags: { b: 'c' },
      user_path: '/d/',
    },
    'aws/roles/legacy': { policy: '{"Statement":[]}', iam_groups: 'g' },
    'secret/data/a': { data: { b: 'c' } },
    'auth/approle/role/r': { token_bound_cidrs: '10.0.0.0/8' },
    'auth/cert/certs/r': { certificate, allowed_common_names: 'a' },
    'auth/github/config': {
      organization: 'acme',
      organization_id: 7,
      base_url: 'http://127.0.0.1:1',
      ttl: '1h',
    },
    'auth/github/map/teams/Ops': { value: 'default', unused: 'field' },
    'auth/github/map/users/ann': {},
    'auth/jwt/config': { jwt_validation_pubkeys: [certificate] },
    'auth/jwt/role/r': { role_type: 'jwt', user_claim: 'sub', bound_subject: 's' },
    'auth/kubernetes/config': {
      kubernetes_host: 'https://127.0.0.1:1',
      kubernetes_ca_cert: certificate,
      disable_local_ca_jwt: true,
    },
    'auth/kubernetes/role/r': { bound_service_account_names: 'a', bound_service_account_namespaces: 'b' },
    'auth/token/roles/r': { disallowed_policies: 'admin' },
    'identity/entity/name/e': { policies: 'default' },
    'identity/group/name/g': { policies: 'default' },
    'identity/oidc/assignment/a': { entity_ids: 'e' },
    'identity/oidc/scope/s': { template: '{"name": {{identity.entity.name}}}' },
    'identity/oidc/client/c': { assignments: 'a', redirect_uris: 'https://app.test/cb' },
    'identity/oidc/client/native': { client_type: 'public' },
    'identity/oidc/provider/default': { allowed_client_ids: 'one', scopes_supported: 's' },
    'sys/quotas/rate-limit/q': { path: 'auth/approle', rate: 1000 },
  };
  for (const [path, body] of Object.entries(items)) await old(path, body);
  await userpass('plain');
  await old('sys/auth/plain/tune', { user_lockout_config: { lockout_threshold: '2' } });
  await old('sys/mounts/pki/tune', { trim_request_trailing_slashes: true });
  const { status, report, omitted } = await moveIn();
  assert.deepEqual([status, report.failed, omitted], [0, [], []]);
  assert.deepEqual(await site.read('auth/github/map/teams/ops'), {
    key: 'Ops',
    value: 'default',
  });
  assert.equal((await site.read('auth/github/config')).organization_id, 7);
  for (const path of ['aws/config/root', 'aws/config/lease', 'aws/roles/legacy']) {
    const given = Object.entries((await vault.must('GET', path)).data).filter(([, value]) => value !== null);
    assert.partialDeepStrictEqual(await site.read(path), Object.fromEntries(given));
  }
  const tune = await site.read('sys/auth/plain/tune');
  assert.deepEqual(
    [tune.user_lockout_threshold, tune.default_lease_ttl, tune.max_lease_ttl],
    [2, 7200, 172_800],
  );
  for (const path of ['client/c', 'client/native', 'provider/default'].map(
    (item) => `identity/oidc/${item}`,
  )) {
    const theirs = JSON.stringify((await vault.must('GET', path)).data).replace(
      vault.address,
      site.node.address,
    );
    assert.deepEqual(await site.read(path), JSON.parse(theirs));
  }
  assert.deepEqual((await moveIn()).report.changes, []);
});

test('an item that is left out makes the import incomplete, until it is excluded', async () => {
  await old('transit/keys/locked');
  const { status, failed, omitted } = await moveIn();
  assert.deepEqual([status, failed, omitted], [2, [], ['transit/keys/locked']]);
  assert.equal((await moveIn('-exclude=transit/keys/locked')).status, 0);
  await old('transit/keys/locked/config', { exportable: true });
});

test('a policy with a control group holds back its roles, and the logins of its entities', async () => {
  const approval = 'control_group { factor "two" { identity { group_names = ["g"]\napprovals = 1 } } }';
  await old('sys/policies/acl/guarded', {
    policy: `path "secret/*" { capabilities = ["read"]\n${approval} }`,
  });
  await old('auth/approle/role/guarded', { token_policies: 'guarded' });
  await old('sys/auth/hub', { type: 'github' });
  await old('auth/hub/config', { organization: 'acme', organization_id: 7, base_url: 'http://127.0.0.1:1' });
  await old('auth/hub/map/users/guarded', { value: 'a, Guarded' });
  const { id } = await old('identity/entity/name/guarded', { policies: 'guarded' });
  await old('identity/entity-alias', {
    name: 'ann',
    canonical_id: id,
    mount_accessor: await userpass('people'),
  });
  const { status, failed } = await moveIn();
  const held = ['auth/approle/role/guarded', 'auth/hub/config', 'auth/people/users/ann'];
  const causes = ['auth/hub/map/users/guarded', 'identity/entity/id/ID', 'sys/policies/acl/guarded'];
  assert.deepEqual([status, failed], [2, [...held, ...causes].sort()]);
  for (const path of held) assert.equal(await isHere(path), false, path);
  assert.equal((await moveIn('-exclude=sys/policies/acl/guarded')).status, 0);
  for (const path of held) assert.equal(await isHere(path), true, path);
  await vault.must('DELETE', 'sys/policies/acl/guarded');
});

test('an enforcement of Duo holds back the users that it covers, by accessor or by the members of a group', async () => {
  const duo = { secret_key: 's', integration_key: 'i', api_hostname: 'duo.test' };
  const { method_id: method } = await old('identity/mfa/method/duo', duo);
  const { id: entity } = await old('identity/entity/name/staff');
  await old('identity/entity-alias', {
    name: 'ann',
    canonical_id: entity,
    mount_accessor: await userpass('staff'),
  });
  const { id: inner } = await old('identity/group/name/inner', { member_entity_ids: [entity] });
  const { id: outer } = await old('identity/group/name/outer', { member_group_ids: [inner] });
  await old('identity/mfa/login-enforcement/e', {
    mfa_method_ids: [method],
    auth_method_accessors: [await userpass('admins')],
    identity_group_ids: [outer],
  });
  const { status, report, failed } = await moveIn();
  assert.deepEqual(
    [status, failed],
    [2, ['auth/admins/users/ann', 'auth/staff/users/ann']],
    JSON.stringify(report.failed),
  );
  for (const path of failed) assert.equal(await isHere(path), false, path);
  assert.equal((await moveIn('-exclude=identity/mfa')).status, 0);
  assert.equal(await isHere('auth/staff/users/ann'), true);
  await vault.must('DELETE', 'identity/mfa/login-enforcement/e');
  await vault.must('DELETE', `identity/mfa/method/duo/${method}`);
});

test('the run outlasts a quota with a block_interval', async () => {
  for (let n = 0; n < 20; n++) await old(`secret/data/many/${n}`, { data: { n } });
  await old('sys/quotas/config', { enable_rate_limit_response_headers: true });
  await old('sys/quotas/rate-limit/slow', {
    path: 'secret/',
    rate: 30,
    interval: '2s',
    block_interval: '2s',
  });
  const { status, told } = await moveIn();
  assert.equal(status, 0);
  assert.match(told, /Rate limit of the source server reached: waiting [123]s/);
  assert.equal(await isHere('secret/data/many/19'), true);
});

test('TOTP enforcements arrive with their IDs, and with -source-raw the secrets that were not destroyed', async () => {
  const TOTP = 'identity/mfa/method/totp';
  await vault.must('DELETE', 'sys/quotas/rate-limit/slow');
  const { method_id } = await old(TOTP, {
    issuer: 'i',
    method_name: 'phone',
    algorithm: 'SHA256',
    digits: 8,
  });
  const mount_accessor = await userpass('mfa');
  await old('auth/mfa/users/bob', { password: 'p' });
  const enroll = async (name: string) => {
    const { canonical_id: entity_id } = await old('identity/entity-alias', { name, mount_accessor });
    const { url } = await old(`${TOTP}/admin-generate`, { method_id, entity_id });
    const logIn = async (periods: number) => {
      const headers = { 'x-vault-mfa': `${method_id}:${passcodeOf(url, Date.now() + periods * 30_000)}` };
      return (await site.call('POST', `auth/mfa/login/${name}`, { password: 'p' }, { token: '', headers }))
        .status;
    };
    return { logIn, destroy: () => old(`${TOTP}/admin-destroy`, { method_id, entity_id }) };
  };
  const [ann, bob] = [await enroll('ann'), await enroll('bob')];
  await bob.destroy();
  // The secrets keep the settings that they were generated with.
  await old(`${TOTP}/${method_id}`, { issuer: 'i' });
  const enforcement = 'identity/mfa/login-enforcement/totp';
  await old(enforcement, { mfa_method_ids: [method_id], auth_method_accessors: [mount_accessor] });
  const plain = await moveIn();
  assert.deepEqual([plain.status, plain.failed], [0, []]);
  assert.match(JSON.stringify(plain.report.left_behind), /cannot log in until they have new secrets/);
  assert.deepEqual(await site.read(enforcement), (await vault.must('GET', enforcement)).data);

  assert.deepEqual((await moveIn('-source-raw')).report.failed, []);
  assert.deepEqual([await ann.logIn(0), await bob.logIn(0)], [200, 403]);
  assert.deepEqual((await moveIn('-source-raw')).report.changes, []);
  await ann.destroy();
  await moveIn('-source-raw');
  assert.equal(await ann.logIn(1), 403);
});

test('an AWS engine works at once with -source-raw, and its static key arrives without a change in AWS', async (t) => {
  const moto = await startMoto(t);
  await moto.checkKeys();
  const [root] = [await moto.addUser('engine'), await moto.addUser('app')];
  const endpoints = { region: 'us-east-1', iam_endpoint: moto.endpoint, sts_endpoint: moto.endpoint };
  await old('sys/mounts/cloud', { type: 'aws' });
  await old('cloud/config/root', {
    access_key: root.accessKeyId,
    secret_key: root.secretAccessKey,
    ...endpoints,
  });
  await old('cloud/roles/own', { credential_type: 'session_token' });
  await old('cloud/static-roles/app', { username: 'app', rotation_period: '1h' });
  const keys = () => moto.call('iam', 'ListAccessKeys', { UserName: 'app' });
  const before = await keys();
  const { failed } = await moveIn('-source-raw');
  assert.deepEqual(
    failed.filter((path) => path.startsWith('cloud/')),
    [],
  );
  const { access_key, secret_key } = (await vault.must('GET', 'cloud/static-creds/app')).data;
  assert.partialDeepStrictEqual(await site.read('cloud/static-creds/app'), {
    access_key,
    secret_key,
  });
  assert.ok((await site.read('cloud/creds/own')).session_token);
  assert.deepEqual(await keys(), before);
});
