/** Old formats and refusals. The areas in tests/proof/convert have what current versions store. */

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { ACME, ANNS_TOKEN, RIVAL, testGitHub } from '../../../backends/auth/github/testing/github.ts';
import {
  CONFIG,
  GROUPS,
  MemoryDirectory,
  PEOPLE,
} from '../../../backends/directory/testing/memory-directory.ts';
import type { Outside } from '../../../base/outside.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { TestSource } from '../../../testing/convert/source.ts';
import { HOUR_NS, TokenSource } from '../../../testing/convert/token-source.ts';

const NOBODY: Outside = { http: () => assert.fail('no server'), podFiles: () => assert.fail('no pod') };
const KEY = String(
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).publicKey.export({ type: 'spki', format: 'pem' }),
);
const PROFILE = 'arn:aws:iam::1:instance-profile/web';

/** Returns a source with one entry in the mount `auth/m/`. */
function sourceOf(type: string, key: string, entry: object): TestSource {
  const source = new TestSource();
  source.mount('auth/m/', type).put(key, entry);
  return source;
}

/** The type, the key, the stored entry, and a part of its read. */
const READS: readonly (readonly [string, string, object, object])[] = [
  ['jwt', 'config', { oidc_discovery_url: 'https://issuer.test' }, { namespace_in_state: false }],
  [
    'jwt',
    'role/old',
    { user_claim: 'sub', ttl: 9e9, max_ttl: 5e9, period: 9e15, num_uses: 2, bound_cidrs: ['10.0.0.0/8'] },
    {
      role_type: 'jwt',
      token_ttl: 5,
      token_period: 9e6,
      token_num_uses: 2,
      token_bound_cidrs: ['10.0.0.0/8'],
    },
  ],
  [
    'jwt',
    'role/both',
    { policies: ['old'], token_policies: ['new'], bound_claims: { a: null } },
    { token_policies: ['new'], bound_claims: { a: null } },
  ],
  ['jwt', 'config', { jwt_validation_pubkeys: [KEY + KEY] }, { jwt_validation_pubkeys: [KEY.trim()] }],
  ['kubernetes', 'config', { host: 'https://api.test', issuer: 'a' }, { disable_iss_validation: false }],
  [
    'kubernetes',
    'role/old',
    { BoundCIDRs: ['::1'] },
    { alias_name_source: 'serviceaccount_uid', token_bound_cidrs: ['::1'] },
  ],
  [
    'ldap',
    'config',
    { ...CONFIG, upndomain: 'example.org' },
    {
      username_as_alias: true,
      case_sensitive_names: true,
      use_pre111_group_cn_behavior: true,
      request_timeout: 0,
    },
  ],
  ['cert', 'crls/odd', { serials: { '-5': {} } }, { serials: { '-5': {} } }],
  ['aws', 'config/client', { endpoint: 'https://ec2.test' }, { max_retries: 0 }],
  [
    'aws',
    'config/identity',
    { iam_alias: 'unique_id' },
    { ec2_alias: 'role_id', iam_metadata: ['account_id', 'auth_type'] },
  ],
  [
    'aws',
    'role/first',
    { bound_ami_id: 'ami-1', bound_iam_role_arn: PROFILE },
    {
      auth_type: 'ec2',
      bound_ami_id: ['ami-1'],
      bound_iam_role_arn: [],
      bound_iam_instance_profile_arn: [`${PROFILE}*`],
      resolve_aws_unique_ids: false,
    },
  ],
  [
    'aws',
    'role/exact',
    { version: 2, bound_iam_instance_profile_arn_list: [PROFILE] },
    { bound_iam_instance_profile_arn: [PROFILE] },
  ],
];

for (const [type, key, entry, shown] of READS) {
  test(`${type} ${key} means what Vault reads it as`, async (t) => {
    const { site } = await converted(t, sourceOf(type, key, entry));
    const { at } = await site.read(`auth/m/${key}`);
    for (const [name, value] of Object.entries(shown)) assert.deepEqual(at(`data.${name}`), value, name);
  });
}

for (const [type, key, entry] of [
  ['jwt', 'role/a', {}],
  ['ldap', 'config', CONFIG],
] as const) {
  test(`${type} keeps token_strictly_bind_ip`, async (t) => {
    const { site } = await converted(t, sourceOf(type, key, { ...entry, token_strictly_bind_ip: true }));
    assert.equal((await site.read(`auth/m/${key}`)).at('data.token_strictly_bind_ip'), true);
  });
}

const REFUSALS: readonly (readonly [string, string, object, string])[] = [
  ['jwt', 'cel/role/a', {}, 'CEL'],
  ['jwt', 'role/a', { token_policies_template_claims: true }, 'token_policies_template_claims'],
  ['jwt', 'role/a', { token_type: 9 }, 'token type'],
  ['jwt', 'role/a', { bound_claims_type: 'regex' }, 'bound_claims_type'],
  ['oidc', 'role/a', { callback_mode: 'device' }, 'callback_mode'],
  [
    'jwt',
    'config',
    { jwks_url: 'https://issuer.test', override_allowed_server_names: ['a'] },
    'override_allowed_server_names',
  ],
  [
    'kubernetes',
    'role/a',
    { bound_service_account_namespace_selector: '{"matchExpressions":[{}]}' },
    'matchLabels',
  ],
  ['ldap', 'config', { ...CONFIG, required_group: 'a' }, 'required_group'],
  ['aws', 'config/client', { role_arn: 'a', identity_token_audience: 'b' }, 'role_arn'],
  ['aws', 'role/a', { version: 4 }, 'newer format'],
  ['aws', 'role/a', { version: 3, bound_ami_id_list: ['a'], bound_vpc_id_list: [''] }, 'bound_vpc_id'],
];

for (const [type, key, entry, reason] of REFUSALS) {
  test(`${type} ${key} stops the restore: ${reason}`, async (t) => {
    const { blockers } = await converted(t, sourceOf(type, key, entry));
    assert.match(blockers.join(), new RegExp(`^auth/m/${key}: .*${reason}`));
  });
}

test('a password in plaintext works from Vault, and stays dead from OpenBao', async (t) => {
  for (const [product, status] of [
    ['vault', 200],
    ['openbao', 400],
  ] as const) {
    const source = Object.assign(sourceOf('userpass', 'user/ann', { Password: 'old' }), { product });
    const { call } = await converted(t, source);
    assert.equal((await call('update', 'auth/m/login/ann', { password: 'old' })).status, status);
  }
});

test('a user whose name and password are too long for a new one logs in, and can be changed and deleted', async (t) => {
  const [name, password] = ['n'.repeat(600), `a${'é'.repeat(150)}`];
  // Go's bcrypt of that time ignored what follows the first 72 bytes, which here end within a character.
  const hash = await testEnv().crypto.passwordHash(`${password.slice(0, 37)}x`, 4, { queueKey: 'test' });
  for (const user of [{ PasswordHash: btoa(hash) }, { Password: password }]) {
    const { call } = await converted(t, sourceOf('userpass', `user/${name}`, user));
    const statusOf = async (given: string) =>
      (await call('update', `auth/m/login/${name}`, { password: given })).status;
    assert.equal((await call('update', `auth/m/users/${name}`, { token_ttl: 60 })).status, 204);
    assert.deepEqual([await statusOf(password), await statusOf(password.slice(0, 36))], [200, 400]);
    assert.equal((await call('delete', `auth/m/users/${name}`)).status, 204);
  }
});

test('the first login pins a GitHub organization that Vault knew only by name', async (t) => {
  const github = testGitHub('https://github.test');
  const source = sourceOf('github', 'config', { organization: 'Acme', base_url: github.url });
  const { call } = await converted(t, source, { outside: { ...NOBODY, http: github.answer } });
  async function statusIn(organization: number): Promise<number> {
    github.ann.organizations = [organization];
    return (await call('update', 'auth/m/login', { token: ANNS_TOKEN })).status;
  }
  assert.deepEqual([await statusIn(RIVAL), await statusIn(ACME)], [500, 200]);
  github.names.set(RIVAL, 'acme');
  assert.equal(await statusIn(RIVAL), 500);
});

for (const [product, versions, alias, groupdn] of [
  ['openbao', [], `cn=ann,${PEOPLE}`, ''],
  ['vault', ['1.15.6'], `cn=ann,${PEOPLE}`, ''],
  ['vault', ['1.15.6', '1.16.0'], 'Ann', GROUPS],
] as const) {
  test(`an LDAP login without a search has the alias and groups of ${product} ${versions}`, async (t) => {
    const directories = new MemoryDirectory();
    directories.put(`cn=Ann,${PEOPLE}`, { objectclass: ['person'], cn: ['Ann'], userpassword: ['secret'] });
    const config = {
      url: CONFIG.url,
      userdn: PEOPLE,
      userattr: 'cn',
      groupdn: GROUPS,
      CaseSensitiveNames: false,
    };
    const source = Object.assign(sourceOf('ldap', 'config', config), { product });
    for (const version of versions) source.put(`core/versions/${version}`, {});
    const { site } = await converted(t, source, { outside: { ...NOBODY, directories } });
    await site.write('auth/m/config', { token_ttl: 60 });
    const entity = (await site.write('auth/m/login/ann', { password: 'secret' })).text('auth.entity_id');
    assert.equal((await site.read(`identity/entity/id/${entity}`)).at('data.aliases.0.name'), alias);
    assert.equal((await site.read('auth/m/config')).at('data.groupdn'), groupdn);
  });
}

function tokenOf(source: TokenSource, metadata: object, internal_data: object): string {
  const auth = { lease: 2 * HOUR_NS, renewable: true, metadata, internal_data };
  return source.token({ path: 'auth/m/login', meta: metadata }, { auth });
}

test('an LDAP token from a login without a password is not renewed', async (t) => {
  const source = new TokenSource();
  source.mount('auth/m/', 'ldap').put('config', CONFIG);
  const token = tokenOf(source, { username: 'ann' }, { password: '' });
  const { call } = await converted(t, source, { env: source.env });
  assert.match((await call('update', 'auth/token/renew', { token })).text('errors'), /no login to repeat/);
});

test('the token of a CEL role is never renewed by a regular role', async (t) => {
  const source = new TokenSource();
  source.mount('auth/m/', 'jwt').put('role/web', {});
  tokenOf(source, { role: 'web' }, { role: 'web', role_type: 'cel' });
  assert.match((await converted(t, source, { env: source.env })).blockers.join(), /another role/);
});

test('aws roles do not arrive without their client configuration, and other exclusions say what they lift', async (t) => {
  const source = new TestSource();
  const { put } = source.mount('auth/m/', 'aws');
  put('config/client', { iam_server_id_header_value: 'vault.test' });
  put('config/identity', { iam_alias: 'full_arn' });
  put('role/web', { version: 3, bound_ami_id_list: ['a'] });
  const whole = await converted(t, source);
  assert.deepEqual([...whole.blockers, ...whole.notes], []);
  const { blockers, notes } = await converted(t, source, { exclude: ['auth/m/config'] });
  assert.match(blockers.join(), /^auth\/m\/role\/web: without config\/client/);
  assert.match(notes.join(), /config\/identity: .*new entity/);
});

test('a login with Google Workspace converts without a call, and the report says what the nodes need', async (t) => {
  for (const [gsuite_service_account, note] of [
    ['{"type":"service_account"}', /^$/],
    ['/key.json', /the key file/],
    ['', /Application Default/],
  ] as const) {
    const shown = { provider: 'gsuite', fetch_groups: true, groups_recurse_max_depth: 5 };
    const config = { jwks_url: 'https://issuer.test', provider_config: { ...shown, gsuite_service_account } };
    const { site, notes } = await converted(t, sourceOf('oidc', 'config', config));
    assert.match(notes.join(), note);
    assert.deepEqual((await site.read('auth/m/config')).at('data.provider_config'), shown);
  }
});

test('the report says that a JWT needs an oid to fetch groups from Entra ID', async (t) => {
  const config = {
    jwks_url: 'https://issuer.test',
    provider_config: { provider: 'azure', fetch_groups: true },
  };
  assert.match((await converted(t, sourceOf('jwt', 'config', config))).notes.join(), /oid claim/);
});
