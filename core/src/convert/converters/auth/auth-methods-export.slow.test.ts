import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ROOT_KEY } from '../../../backends/accounts/aws-root-key.ts';
import { signer } from '../../../backends/auth/jose/testing/issuer.ts';
import { CONNECTIONS, DIRECTORY, ROOT } from '../../../backends/directory/connection.ts';
import { testEnv } from '../../../base/testing/env.ts';
import { certify, revocationList } from '../../../base/x509/testing/authority.ts';
import type { Json } from '../../../model/logical/request.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';
import type { Product } from '../../contract/converter.ts';

/** Request bodies, by their paths in the mount. */
type Writes = Readonly<Record<string, Json>>;
type Mount = Awaited<ReturnType<typeof mountWith>>;

const root = await certify('CN=Root', { authority: {} });
const leaf = await certify('CN=web', { issuer: root });
const key = await signer(testEnv().crypto, 'ES256');

const TOKEN = {
  token_ttl: 60,
  token_max_ttl: 90,
  token_bound_cidrs: '10.0.0.0/8',
  token_num_uses: 3,
  token_type: 'service',
  policies: 'a',
};
const USER = { password_hash: `$2a$04$${'a'.repeat(53)}` };
const CA = { certificate: root.pem };
const JWT_ROLE = { role_type: 'jwt', user_claim: 'sub', bound_subject: 'ann' };
const JWT_CONFIG = { config: { jwt_validation_pubkeys: key.pem } };
const CLUSTER = { kubernetes_host: 'https://127.0.0.1:1', disable_local_ca_jwt: true };
const DIRECTORY_CONFIG = {
  url: 'ldap://127.0.0.1:1',
  userdn: 'dc=test',
  binddn: 'cn=root',
  bindpass: 'secret',
};

async function mountWith(t: TestContext, type: string, writes: Writes) {
  const cluster = await emptyCluster(t);
  async function must(path: string, body: Json) {
    const answer = await cluster.call('update', path, body);
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer)}`);
    return answer;
  }
  await must('sys/auth/m', { type });
  for (const [path, body] of Object.entries(writes)) await must(`auth/m/${path}`, body);
  const row = await cluster.call('read', 'sys/auth/m');
  const accessor = String(row.at('data.accessor'));
  const prefix = mountPrefix({ table: 'auth', local: false, uuid: String(row.at('data.uuid')) });
  return {
    cluster,
    must,
    accessor,
    /** Patches a stored entry, for a state that no request reaches without the external system. */
    patch: (key: string, fields: Json) =>
      cluster.site.vault.core.store.transact(async (tx) =>
        putJson(tx, prefix + key, { ...(await getJson<Json>(tx, prefix + key)), ...fields }),
      ),
    denyBy: (field: string) =>
      must('sys/policies/acl/p', {
        policy: `path "{{identity.entity.aliases.${accessor}.${field}}}/*" { capabilities = ["deny"] }`,
      }),
  };
}

const ORDINARY: Readonly<Record<string, Writes>> = {
  userpass: { 'users/ann': { ...USER, ...TOKEN, alias_metadata: { team: 'shop' } } },
  cert: {
    config: { disable_binding: true, ocsp_cache_size: 7 },
    'certs/web': {
      ...CA,
      ...TOKEN,
      allowed_organizations: 'shop',
      required_extensions: '1.2:a',
      ocsp_enabled: true,
      ocsp_this_update_max_age: 9,
    },
    'crls/all': { crl: (await revocationList(root, [leaf])).pem },
  },
  jwt: {
    ...JWT_CONFIG,
    'role/web': { ...JWT_ROLE, ...TOKEN, bound_claims: { a: ['b'] }, clock_skew_leeway: -1 },
  },
  kubernetes: {
    config: { ...CLUSTER, pem_keys: key.pem, issuer: 'i', disable_iss_validation: false },
    'role/web': {
      ...TOKEN,
      bound_service_account_names: 'a',
      bound_service_account_namespace_selector: 'matchLabels:\n  a: b',
      audience: 'api',
    },
  },
  github: { config: { ...TOKEN, organization: 'acme', organization_id: 1 }, 'map/teams/Ops': { value: 'a' } },
  ldap: {
    config: { ...DIRECTORY_CONFIG, token_ttl: 60 },
    'users/ann': { policies: 'a', groups: 'g' },
    'groups/g': { policies: 'b' },
  },
  aws: {
    'config/client': { access_key: 'a', secret_key: 'b', iam_server_id_header_value: 'prod' },
    'config/identity': { iam_alias: 'full_arn', ec2_metadata: 'region' },
    'config/tidy/roletag-denylist': { safety_buffer: 9 },
    'role/web': {
      ...TOKEN,
      auth_type: 'ec2',
      bound_ami_id: 'ami-1',
      bound_vpc_id: 'vpc-1',
      role_tag: 'Role',
    },
  },
};

for (const [type, writes] of Object.entries(ORDINARY)) {
  test(`a ${type} mount reads the same after an export and a restore`, async (t) => {
    const { cluster } = await mountWith(t, type, writes);
    const { back, losses } = await roundTrip(t, cluster);
    assert.deepEqual(losses, []);
    for (const path of Object.keys(writes)) {
      const [before, after] = [
        await cluster.call('read', `auth/m/${path}`),
        await back.call('read', `auth/m/${path}`),
      ];
      assert.deepEqual(after.at('data') ?? assert.fail(path), before.at('data'), path);
    }
  });
}

type Loss = readonly [
  Product,
  type: string,
  Writes,
  finding: RegExp,
  prepare?: (mount: Mount) => Promise<unknown>,
];

const LOSSES: readonly Loss[] = [
  [
    'vault',
    'userpass',
    { 'users/a': { ...USER, token_strictly_bind_ip: true } },
    /users\/a: not exported: .*token_strictly_bind_ip/,
  ],
  [
    'openbao',
    'userpass',
    { 'users/a': { ...USER, alias_metadata: { a: 'b' } } },
    /users\/a: not exported: .*alias_metadata/,
    ({ denyBy }) => denyBy('custom_metadata.a'),
  ],
  [
    'openbao',
    'cert',
    { 'certs/a': { ...CA, allowed_organizations: 'a' } },
    /certs\/a: not exported: .*allowed_organizations/,
  ],
  [
    'openbao',
    'cert',
    { 'certs/a': { ...CA, required_extensions: 'hex:1.2:00' } },
    /certs\/a: not exported: .*required_extensions/,
  ],
  [
    'openbao',
    'cert',
    { 'certs/a': { ...CA, ocsp_enabled: true, ocsp_this_update_max_age: 9 } },
    /certs\/a: not exported: .*max_age/,
  ],
  [
    'vault',
    'cert',
    { 'certs/a': { certificate: leaf.pem, ocsp_enabled: true } },
    /certs\/a: not exported: the target skips OCSP/,
  ],
  [
    'vault',
    'cert',
    {
      'certs/a': { ...CA, ocsp_enabled: true },
      'certs/b': { ...CA, ocsp_enabled: true, ocsp_fail_open: true },
    },
    /certs\/b: ocsp_fail_open is cleared/,
  ],
  [
    'vault',
    'cert',
    { 'crls/all': ORDINARY['cert']?.['crls/all'] ?? {} },
    /mount is not exported: .*crls\/all/,
    ({ patch }) => patch('crl/all', { later: true }),
  ],
  [
    'openbao',
    'jwt',
    JWT_CONFIG,
    /config: not exported: .*jwks_pairs/,
    ({ patch }) => patch('config', { jwksPairs: [{ jwks_url: 'a', jwks_ca_pem: '' }] }),
  ],
  [
    'openbao',
    'oidc',
    JWT_CONFIG,
    /config: not exported: .*fetch_groups/,
    ({ patch }) => patch('config', { providerConfig: { provider: 'azure', fetch_groups: 'true' } }),
  ],
  [
    'vault',
    'jwt',
    { 'role/a': { ...JWT_ROLE, groups_claim: 'g', groups_claim_optional: true } },
    /role\/a: .*groups_claim_optional/,
  ],
  [
    'openbao',
    'kubernetes',
    { config: { ...CLUSTER, use_annotations_as_alias_metadata: true } },
    /config: not exported: .*annotations/,
    ({ denyBy }) => denyBy('metadata.team'),
  ],
  [
    'vault',
    'kubernetes',
    { config: CLUSTER },
    /config: not exported: .*external groups/,
    async ({ must, accessor }) => {
      const group = await must('identity/group', { type: 'external' });
      await must('identity/group-alias', {
        name: 'g',
        mount_accessor: accessor,
        canonical_id: group.at('data.id'),
      });
    },
  ],
  [
    'vault',
    'ldap',
    { config: { ...DIRECTORY_CONFIG, binddn: '', userfilter: '(&(a=b)(cn={{.Username}}))' } },
    /config: not exported: .*userfilter/,
  ],
  [
    'vault',
    'ldap',
    { config: DIRECTORY_CONFIG },
    /config: not exported: .*new entity/,
    ({ patch }) => patch(CONNECTIONS + DIRECTORY, { aliasIsBindName: true }),
  ],
  [
    'vault',
    'ldap',
    { config: DIRECTORY_CONFIG },
    /config: not exported: .*bind password is pending/,
    ({ patch }) => patch(`password/${ROOT}`, { pending: 'next' }),
  ],
  [
    'vault',
    'ldap',
    { config: DIRECTORY_CONFIG },
    /config: its password is exported, but .*former primary/,
    ({ patch }) => patch(`password/${ROOT}`, { abandoned: 'lost' }),
  ],
  ['vault', 'ldap', { config: { ...DIRECTORY_CONFIG, rotation_period: 86_400 } }, /config: .*on a schedule/],
  [
    'vault',
    'aws',
    { 'config/client': { access_key: 'a', secret_key: 'b' } },
    /mount is not exported: .*access key is pending/,
    ({ patch }) => patch(ROOT_KEY, { pending: { user: 'u', time: 1 } }),
  ],
];

for (const [product, type, writes, finding, prepare] of LOSSES) {
  test(`an export of ${type} to ${product} reports ${finding.source}`, async (t) => {
    const mount = await mountWith(t, type, writes);
    await prepare?.(mount);
    const { losses } = await exported(mount.cluster.site, { product });
    assert.equal(losses.length, 1, losses.join('\n'));
    assert.match(losses.join(), finding);
  });
}

test('alias metadata that no policy uses is dropped for OpenBao with a note', async (t) => {
  const { cluster, denyBy } = await mountWith(t, 'kubernetes', {
    config: { ...CLUSTER, use_annotations_as_alias_metadata: true },
    'role/a': {
      bound_service_account_names: 'a',
      bound_service_account_namespaces: 'b',
      alias_metadata: { a: 'b' },
    },
  });
  await denyBy('metadata.service_account_name');
  const { losses, notes } = await exported(cluster.site, { product: 'openbao' });
  assert.deepEqual(losses, []);
  assert.equal(notes.filter((note) => /^auth\/m\/.*alias_metadata/.test(note)).length, 2);
});

test('the target refuses an empty LDAP password, as Holdfast does', async (t) => {
  const { cluster } = await mountWith(t, 'ldap', { config: { ...DIRECTORY_CONFIG, deny_null_bind: false } });
  const { back } = await roundTrip(t, cluster);
  assert.equal((await back.call('read', 'auth/m/config')).at('data.deny_null_bind'), true);
});

test('a role whose secret IDs expire gets one warning, because the target expires them late', async (t) => {
  const { cluster, must } = await mountWith(t, 'approle', { 'role/a': { secret_id_ttl: 60 }, 'role/b': {} });
  for (const role of ['a', 'a', 'b']) await must(`auth/m/role/${role}/secret-id`, {});
  const { report } = await exported(cluster.site);
  assert.deepEqual(
    report.warnings.map(({ paths, count }) => [paths, count]),
    [[['auth/m/role/a/secret-id'], 1]],
  );
});

test('an LDAP mount gets a warning wherever the target could give a login more', async (t) => {
  const warningsOf = async (config: Json, more = {}) => {
    const { cluster } = await mountWith(t, 'ldap', { config: { ...DIRECTORY_CONFIG, ...config }, ...more });
    return (await exported(cluster.site)).warnings.join();
  };
  assert.equal(await warningsOf({ groupdn: 'dc=test' }, { 'groups/ops': { policies: 'ops' } }), '');
  assert.match(await warningsOf({}, { 'users/ann': { policies: 'no' } }), /users\/ann: .*trailing space/);
  assert.match(await warningsOf({ username_as_alias: true }), /config: .*a new entity/);
  assert.match(await warningsOf({ groupdn: 'dc=test', groupattr: 'memberOf' }), /config: .*CN of a group/);
});
