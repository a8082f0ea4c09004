/** Vault upgrades most entries only in memory, so what version 1.1.3 wrote is still stored in its format. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { activeOf, until } from '../../../tools/cluster/node.ts';
import { sameReads } from './area.ts';
import { programOf, restoreInto, saveSnapshot, sourceCli, startSource } from './source.ts';

const NOBODY = '127.0.0.1:1';
const LOGIN = { policies: 'app', ttl: '2h', max_ttl: '5h' };
const ENGINES = ['generic', 'transit', 'pki', 'ssh', 'totp', 'database', 'aws'];
const METHODS = ['userpass', 'approle', 'cert', 'ldap', 'jwt', 'kubernetes', 'github', 'aws'];
/** Vault shows an empty text for a setting that is newer than the entry, and Holdfast the default that it stands for. */
const SHOWN_AS_DEFAULT = [
  'serial_number_source',
  'username_template',
  'dereference_aliases',
  'alias_name_source',
];

/** Returns settings by path, each of which can be read back. */
function settingsOf(certificate: string): Readonly<Record<string, object>> {
  const key = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'pem' });
  const aws = {
    access_key: 'a',
    secret_key: 's',
    iam_endpoint: `http://${NOBODY}`,
    sts_endpoint: `http://${NOBODY}`,
  };
  return {
    'sys/policy/app': { rules: 'path "generic/*" { policy = "read" }' },
    'generic/app': { password: 'old' },
    'transit/keys/plain': {},
    'transit/keys/signer': { type: 'ecdsa-p256' },
    'pki/roles/web': { allowed_domains: 'example.com', allow_subdomains: true, max_ttl: '3h' },
    'ssh/config/ca': { generate_signing_key: true },
    'ssh/roles/ops': {
      key_type: 'ca',
      allow_user_certificates: true,
      allowed_users: 'ops',
      allowed_user_key_lengths: { rsa: 2048 },
    },
    'totp/keys/ann': { generate: true, issuer: 'example', account_name: 'ann' },
    'database/config/pg': {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@${NOBODY}/db`,
      username: 'u',
      password: 'p',
      allowed_roles: 'web',
      verify_connection: false,
    },
    'database/roles/web': { db_name: 'pg', creation_statements: 'SELECT 1', max_ttl: '3h' },
    'aws/config/root': aws,
    'aws/roles/deploy': {
      credential_type: 'assumed_role',
      role_arns: 'arn:aws:iam::123456789012:role/deploy',
    },
    'auth/token/roles/jobs': { allowed_policies: 'app', period: '1h', bound_cidrs: '127.0.0.0/8' },
    'auth/userpass/users/ann': { ...LOGIN, password: 'of-ann' },
    'auth/userpass/users/far': { ...LOGIN, password: 'of-far', bound_cidrs: '10.0.0.0/8' },
    'auth/approle/role/web': {
      policies: 'app',
      period: '1h',
      bound_cidr_list: '127.0.0.0/8',
      secret_id_num_uses: 2,
    },
    'auth/cert/certs/web': { ...LOGIN, certificate, allowed_common_names: 'web', bound_cidrs: '10.0.0.0/8' },
    'auth/ldap/config': { url: `ldap://${NOBODY}`, userdn: 'dc=example' },
    'auth/ldap/groups/staff': { policies: 'app' },
    'auth/jwt/config': { jwt_validation_pubkeys: [key] },
    'auth/jwt/role/ci': { ...LOGIN, role_type: 'jwt', user_claim: 'sub', bound_subject: 'ci', num_uses: 3 },
    'auth/kubernetes/config': { kubernetes_host: `https://${NOBODY}`, kubernetes_ca_cert: certificate },
    'auth/kubernetes/role/web': {
      ...LOGIN,
      bound_service_account_names: 'web',
      bound_service_account_namespaces: 'shop',
    },
    'auth/github/config': { organization: 'example', base_url: `http://${NOBODY}/`, ttl: '2h' },
    'auth/github/map/teams/dev': { value: 'app' },
    'auth/aws/config/client': { ...aws, endpoint: `http://${NOBODY}` },
    'auth/aws/role/web': { ...LOGIN, auth_type: 'ec2', bound_ami_id: 'ami-1' },
  };
}

/** Fills the server, and returns what the clients hold. */
async function fill(vault: Site) {
  const post = (path: string, body: object = {}) => vault.must('POST', path, body);
  await post('sys/audit/file', { type: 'file', options: { file_path: 'discard' } });
  await post('sys/mounts/secret', { type: 'kv-v2' });
  for (const type of ENGINES) await post(`sys/mounts/${type}`, { type });
  for (const type of METHODS) await post(`sys/auth/${type}`, { type });
  const ca = (await post('pki/root/generate/internal', { common_name: 'root', ttl: '700h' })).data
    .certificate;
  const settings = settingsOf(ca);
  for (const [path, body] of Object.entries(settings)) await post(path, body);
  await until('KV has started', async () => (await vault.call('GET', 'secret/config')).status < 300);
  for (const n of [1, 2]) await post('secret/data/db', { data: { n } });
  const { serial_number } = (await post('pki/issue/web', { common_name: 'a.example.com' })).data;
  await post('pki/revoke', { serial_number });
  const approle = {
    role_id: (await vault.must('GET', 'auth/approle/role/web/role-id')).data.role_id,
    secret_id: (await post('auth/approle/role/web/secret-id')).data.secret_id,
  };
  const ann = (await post('auth/userpass/login/ann', { password: 'of-ann' })).auth;
  await post('identity/group', { name: 'staff', member_entity_ids: [ann.entity_id] });
  await vault.must('POST', 'cubbyhole/note', { a: 'b' }, { token: ann.client_token });
  const tokens = [
    await post('auth/approle/login', approle),
    await post('auth/token/create/jobs'),
    await post('auth/token/create', { id: 'chosen-by-hand', policies: ['app'], ttl: '2h' }),
    await post('auth/token/create', { type: 'batch', policies: ['app'], ttl: '2h' }),
  ];
  return {
    ca,
    ann,
    approle,
    paths: [
      ...Object.keys(settings),
      'secret/data/db?version=1',
      `pki/cert/${serial_number}`,
      'identity/group/name/staff',
    ],
    tokens: [ann, ...tokens.map(({ auth }) => auth)],
    ciphertext: (await post('transit/encrypt/plain', { plaintext: 'b2xk' })).data.ciphertext,
    wrapping: (await vault.must('GET', 'generic/app', undefined, { headers: { 'x-vault-wrap-ttl': '2h' } }))
      .wrap_info.token,
    hash: (await post('sys/audit-hash/file', { input: 'old' })).data.hash,
  };
}

async function assertCarriesOn(site: Site, held: Awaited<ReturnType<typeof fill>>): Promise<void> {
  const post = (path: string, body: object) => site.must('POST', path, body);
  for (const { client_token: token, renewable, lease_duration } of held.tokens) {
    assert.deepEqual(await site.read('generic/app', token), { password: 'old' });
    if (renewable)
      assert.equal((await post('auth/token/renew', { token })).auth.lease_duration, lease_duration);
  }
  const note = await site.must('GET', 'cubbyhole/note', undefined, { token: held.ann.client_token });
  assert.deepEqual(note.data, { a: 'b' });
  assert.deepEqual((await post('sys/wrapping/unwrap', { token: held.wrapping })).data, { password: 'old' });
  assert.equal(
    (await post('auth/userpass/login/ann', { password: 'of-ann' })).auth.entity_id,
    held.ann.entity_id,
  );
  assert.equal((await site.call('POST', 'auth/userpass/login/far', { password: 'of-far' })).status, 403);
  await post('auth/approle/login', held.approle);
  assert.equal((await site.call('POST', 'auth/approle/login', held.approle)).status, 400);
  assert.equal((await post('transit/decrypt/plain', { ciphertext: held.ciphertext })).data.plaintext, 'b2xk');
  assert.equal((await post('sys/audit-hash/file', { input: 'old' })).data.hash, held.hash);
  const { certificate } = (await post('pki/issue/web', { common_name: 'b.example.com' })).data;
  assert.ok(new X509Certificate(certificate).verify(new X509Certificate(held.ca).publicKey));
}

/** Moves the stopped server from `file` to Raft, and starts it as the current version. */
async function upgradeToRaft(vault: Site): Promise<void> {
  const { node } = vault;
  const folder = join(node.folder, 'raft');
  mkdirSync(folder);
  const raft = `"raft" {\n path = "${folder}"\n node_id = "one"\n performance_multiplier = 1\n}`;
  const plan = join(node.folder, 'migrate.hcl');
  const cluster = `cluster_addr = "https://127.0.0.1:${node.clusterPort}"`;
  writeFileSync(
    plan,
    `storage_source "file" {\n path = "${node.dataFolder}"\n}\nstorage_destination ${raft}\n${cluster}\n`,
  );
  node.launch = { ...node.launch, program: programOf('vault-2.0.1') };
  await sourceCli(vault, ['operator', 'migrate', `-config=${plan}`]);
  node.reconfigure(/"file" \{[^}]*\}/, raft);
  await vault.restart();
  await activeOf([vault]);
}

test('data of Vault 1.1.3', async (t) => {
  const vault = await startSource(t, 'vault-v1.1.3', { storage: 'file' });
  const held = await fill(vault);
  await vault.node.stop();
  await upgradeToRaft(vault);
  // First, because some reads store the upgraded entry.
  const snapshot = await saveSnapshot(vault);
  const assertSameReads = await sameReads(vault, held.paths, [
    ...SHOWN_AS_DEFAULT,
    'authority_key_id',
    'modify_index',
  ]);
  await vault.node.stop('SIGKILL');

  const sources = {
    'from a snapshot of Vault 2.0': snapshot,
    'from its file storage': vault.node.dataFolder,
  };
  for (const [name, path] of Object.entries(sources)) {
    await t.test(name, async (inner) => {
      const site = await startSite(inner, 'target');
      await restoreInto(site, vault, path);
      await assertCarriesOn(site, held);
      await assertSameReads(site);
    });
  }
});
