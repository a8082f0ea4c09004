/** `operator import -overwrite` into the auth method with which the caller logs in, for the methods that trust another system. */
import assert from 'node:assert/strict';
import { generateKeyPairSync, X509Certificate } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { ADMIN_POLICY } from '@holdfast/api/operator-policies';
import { ANNS_TOKEN, testGitHub } from '@holdfast/core/backends/auth/github/testing/github';
import { CONFIG, MemoryDirectory } from '@holdfast/core/backends/directory/testing/memory-directory';
import { text } from '@holdfast/core/base/bytes';
import type { Outside } from '@holdfast/core/base/outside';
import type { Json } from '@holdfast/core/model/logical/request';
import { testRequest } from '@holdfast/core/model/logical/testing/request';
import { arnOf, sessionReply, signedFields } from '@holdfast/core/testing/backends/aws-auth';
import { Sites } from '@holdfast/core/testing/sites';
import { systemEnv } from '../../../server/src/testing/system-env.ts';
import { signJwt } from '../../../tools/cluster/jwt.ts';
import { importPair, writeAll } from './import-pair.ts';

type Writes = Readonly<Record<string, Json>>;

const POLICIES = {
  'sys/policies/acl/ops': { policy: ADMIN_POLICY },
  'sys/policies/acl/denying': { policy: 'path "sys/*" { capabilities = ["deny"] }' },
};
const OPS = { token_policies: ['ops'] };

/** Both clusters have the auth method, with these `writes`. */
async function pairWith(t: TestContext, type: string, writes: Writes, outside: Partial<Outside> = {}) {
  const sites = new Sites(systemEnv());
  sites.outside = { ...sites.outside, ...outside };
  const { old, here, failedWith } = await importPair(t, 'self-initialized', sites);
  for (const site of [old, here])
    await writeAll(site, { ...POLICIES, [`sys/auth/${type}`]: { type }, ...writes });
  /** Returns a function that changes the source, imports it, and asserts that the caller is still an administrator. */
  function importer(path: string, body: Json, clientCertificates?: readonly Uint8Array[]) {
    async function logIn(): Promise<string> {
      const answer = await here.site.vault.handle(
        testRequest({ operation: 'update', path, body, clientCertificates }),
      );
      assert.equal(answer.status, 200, text(answer.body));
      return JSON.parse(text(answer.body)).auth.client_token;
    }
    return async (changes: Writes) => {
      await writeAll(old, changes);
      const failed = await failedWith(await logIn());
      await here.must('POST', 'sys/policies/acl/last', { policy: ADMIN_POLICY }, { token: await logIn() });
      return failed;
    };
  }
  return { old, here, importer };
}

test("JWT: the caller's role and configuration stay, and no external group takes its rights", async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync('ed25519');
  const jwt = signJwt({ alg: 'EdDSA' }, { sub: 'ann', groups: ['staff'], nbf: 1, exp: 2 ** 32 }, privateKey);
  const config = {
    jwt_validation_pubkeys: [String(publicKey.export({ type: 'spki', format: 'pem' }))],
    jwt_supported_algs: ['EdDSA'],
  };
  const role = {
    ...OPS,
    role_type: 'jwt',
    user_claim: 'sub',
    bound_subject: 'ann',
    groups_claim: 'groups',
    claim_mappings: { sub: 'role_name' },
  };
  const { old, importer } = await pairWith(t, 'jwt', {
    'auth/jwt/config': config,
    'auth/jwt/role/ops': role,
  });
  const failed = importer('auth/jwt/login', { role: 'ops', jwt });
  assert.deepEqual(await failed({ 'auth/jwt/role/app': role }), []);
  const changes = {
    'auth/jwt/config': { ...config, bound_issuer: 'other' },
    'auth/jwt/role/ops': { ...role, bound_subject: 'bob' },
  };
  assert.deepEqual(await failed(changes), Object.keys(changes));
  const { id } = (await old.must('POST', 'identity/group', { type: 'external', policies: ['denying'] })).data;
  const { accessor } = (await old.must('GET', 'sys/auth/jwt')).data;
  const alias = { name: 'staff', canonical_id: id, mount_accessor: accessor };
  assert.ok((await failed({ 'identity/group-alias': alias })).includes(`identity/group/id/${id}`));
});

test('LDAP: the configuration stays, and no mapping takes the rights of the caller', async (t) => {
  const [config, own, added] = ['auth/ldap/config', 'auth/ldap/groups/ops', 'auth/ldap/groups/staff'];
  const { importer } = await pairWith(
    t,
    'ldap',
    { [config]: CONFIG, [own]: { policies: ['ops'] }, 'auth/ldap/users/ann': { groups: ['ops', 'staff'] } },
    { directories: new MemoryDirectory('Ann') },
  );
  const failed = importer('auth/ldap/login/Ann', { password: 'Ann-pw' });
  assert.deepEqual(
    await failed({ 'auth/ldap/groups/dev': { policies: ['dev'] }, [config]: { token_ttl: 600 } }),
    [],
  );
  assert.deepEqual(await failed({ [config]: { userdn: 'dc=other' } }), [config]);
  const paths = await failed({ [own]: { policies: ['dev'] }, [added]: { policies: ['denying'] } });
  assert.deepEqual(
    paths.filter((path) => path.includes('/groups/')),
    [own, added],
  );
});

test('GitHub: the organization stays, and no mapping takes the rights of the caller', async (t) => {
  const github = testGitHub('https://github.test');
  const [config, map] = ['auth/github/config', 'auth/github/map/'];
  const { importer } = await pairWith(
    t,
    'github',
    { [config]: { organization: 'acme', base_url: github.url }, [`${map}teams/site-ops`]: { value: 'ops' } },
    { http: github.answer },
  );
  const failed = importer('auth/github/login', { token: ANNS_TOKEN });
  assert.deepEqual(await failed({ [`${map}users/bob`]: { value: 'denying' } }), []);
  assert.deepEqual(await failed({ [config]: { organization: 'rival' } }), [config]);
  for (const name of ['users/ann', 'users/default', 'teams/dev'])
    assert.ok((await failed({ [map + name]: { value: 'denying' } })).includes(map + name), name);
});

test("AWS: other roles change, but neither the caller's role nor the server ID", async (t) => {
  const [own, other, client] = ['auth/aws/role/ops', 'auth/aws/role/app', 'auth/aws/config/client'];
  const role = (name: string) => ({
    ...OPS,
    bound_iam_principal_arn: arnOf(`role/${name}`),
    resolve_aws_unique_ids: false,
  });
  const { here, importer } = await pairWith(
    t,
    'aws',
    { [other]: role('app') },
    { http: async () => sessionReply() },
  );
  await here.must('POST', own, role('web'));
  const failed = importer('auth/aws/login', { role: 'ops', ...(await signedFields()) });
  assert.deepEqual(await failed({ [other]: role('next') }), []);
  assert.deepEqual(await failed({ [own]: role('next') }), [own]);
  assert.ok((await failed({ [client]: { iam_server_id_header_value: 'old' } })).includes(client));
});

test("certificates: a CRL is imported unless it lists the caller's certificate or its CA", async (t) => {
  const { here, importer } = await pairWith(t, 'cert', {});
  await writeAll(here, {
    'sys/mounts/pki': { type: 'pki' },
    'pki/roles/any': { allow_any_name: true, key_type: 'ec' },
  });
  const issue = async (path: string, body: Json) =>
    new X509Certificate((await here.must('POST', path, body)).data.certificate);
  const ca = await issue('pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
  const leaf = await issue('pki/issue/any', { common_name: 'ann', ttl: '1h' });
  const [own, role] = ['auth/cert/certs/ops', { ...OPS, certificate: ca.toString() }];
  await here.must('POST', own, role);
  const failed = importer('auth/cert/login', {}, [leaf.raw]);
  const listing = (hex: string) => ({
    'sys/import/revocation-list': {
      mount: 'auth/cert/',
      name: 'all',
      serials: [BigInt(`0x${hex}`).toString()],
    },
  });
  assert.deepEqual(await failed({ ...listing('07'), [own]: role }), []);
  assert.deepEqual(await failed({ [own]: { ...role, allowed_common_names: ['bob'] } }), [own]);
  for (const { serialNumber } of [leaf, ca])
    assert.deepEqual(await failed(listing(serialNumber)), [own, 'auth/cert/crls/all']);
});
