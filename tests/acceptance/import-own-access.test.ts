/** `operator import` by an administrator who has no root token. Each test goes on from the one before. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { run } from '../../cli/src/run.ts';
import { pretendedHost } from '../../cli/src/testing/pretended-host.ts';
import { type Site, startSite } from './site.ts';

const [old, here] = await Promise.all([startSite({ after }, 'old'), startSite({ after }, 'new')]);

const ACL = 'sys/policies/acl/';
const ROLE = 'auth/approle/role/ops';
const ALL = ['create', 'read', 'update', 'delete', 'list', 'sudo'];
const rules = (capabilities: readonly string[], ...paths: string[]) => ({
  policy: paths.map((path) => `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`).join(''),
});
const OPS = {
  role_id: 'ops',
  bind_secret_id: false,
  secret_id_bound_cidrs: ['127.0.0.0/8'],
  token_policies: ['ops', 'extra'],
};

async function writeAll(site: Site, writes: Record<string, object>): Promise<void> {
  for (const [path, body] of Object.entries(writes)) await site.must('POST', path, body);
}

async function logIn(site = here, role_id = 'ops') {
  return (await site.must('POST', 'auth/approle/login', { role_id })).auth;
}

async function failedWith(token: string, ...flags: string[]): Promise<readonly string[]> {
  const host = pretendedHost({ env: { ...here.node.clientEnv(token), VAULT_SOURCE_TOKEN: old.rootToken } });
  const source = [
    `-source-address=${old.node.clientEnv()['VAULT_ADDR']}`,
    `-source-ca-cert=${old.node.tls.caFile}`,
  ];
  await run(host, 'holdfast', ['operator', 'import', '-overwrite', '-format=json', ...source, ...flags]);
  return JSON.parse(host.out()).failed.map(({ path }: { path: string }) => path);
}

/** Also asserts that the caller can still log in and write policies. */
async function failed(newLogin = () => logIn()): Promise<readonly string[]> {
  const paths = await failedWith((await newLogin()).client_token);
  await here.must('POST', `${ACL}last`, rules(['read'], 'kv/*'), { token: (await newLogin()).client_token });
  return paths;
}

test("the caller's policies are replaced only if it can still rewrite them", async () => {
  await writeAll(here, {
    [`${ACL}ops`]: rules(ALL, '*'),
    [`${ACL}extra`]: rules(['read'], 'kv/*'),
    'sys/auth/approle': { type: 'approle' },
    [ROLE]: OPS,
  });
  await writeAll(old, {
    [`${ACL}ops`]: rules(ALL, 'kv/*'),
    [`${ACL}extra`]: rules(['read'], 'sys/policies/*'),
  });
  assert.deepEqual(await failed(), [`${ACL}extra`, `${ACL}ops`]);
  await old.must('POST', `${ACL}extra`, rules(['deny'], 'sys/policy/ops'));
  assert.deepEqual(await failed(), [`${ACL}extra`, `${ACL}ops`]);
  assert.deepEqual(await failedWith(here.rootToken, '-dry-run'), []);

  await here.must('POST', `${ACL}scoped`, rules(ALL, 'sys/*', 'identity/*', 'auth/token/roles*'));
  const blind = await here.must('POST', 'auth/token/create', {
    policies: ['scoped'],
    no_default_policy: true,
  });
  assert.deepEqual(await failedWith(blind.auth.client_token), [`${ACL}extra`, `${ACL}ops`]);

  await writeAll(old, { [`${ACL}ops`]: rules(ALL, '*', 'kv/*'), [`${ACL}extra`]: rules(['deny'], 'kv/*') });
  assert.deepEqual(await failed(), []);
  assert.match((await here.must('GET', `${ACL}extra`)).data.policy, /deny/);
});

test('a token without sys/policies/check imports an ordinary default policy', async () => {
  await here.must('POST', `${ACL}unchecked`, rules(['deny'], 'sys/policies/check'));
  const { auth } = await here.must('POST', 'auth/token/create', { policies: ['ops', 'unchecked'] });
  const { policy } = (await old.must('GET', `${ACL}default`)).data;
  await old.must('POST', `${ACL}default`, { policy: `${policy}\n${rules(['read'], 'kv/*').policy}` });
  assert.deepEqual(await failedWith(auth.client_token), []);
});

test("the caller's auth method takes the source's roles, unless that ends its login or detaches its policies", async () => {
  await writeAll(old, {
    'sys/auth/approle': { type: 'approle' },
    [ROLE]: { ...OPS, role_id: 'other' },
    'auth/approle/role/app': { ...OPS, role_id: 'app', token_policies: [] },
  });
  await writeAll(here, {
    [`identity/entity/id/${(await logIn()).entity_id}`]: { policies: ['ops'] },
    [ROLE]: { token_policies: ['extra'] },
  });
  assert.deepEqual(await failed(), ['sys/auth/approle/']);
  await here.must('POST', ROLE, OPS);
  assert.deepEqual(await failed(), [ROLE]);
  await old.must('POST', ROLE, { ...OPS, token_policies: ['extra'] });
  assert.deepEqual(await failed(), [ROLE]);
  await old.must('POST', ROLE, { ...OPS, token_policies: ['ops'], token_ttl: 7200 });
  assert.deepEqual(await failed(), []);
  assert.equal((await logIn()).lease_duration, 7200);
});

test('an imported administrator keeps its entity, group and auth method, and is asked for no new MFA method', async () => {
  const { entity_id } = await logIn(old, 'app');
  const members = { policies: ['ops'], member_entity_ids: [entity_id] };
  const group = `identity/group/id/${(await old.must('POST', 'identity/group', members)).data.id}`;
  const entity = `identity/entity/id/${entity_id}`;
  assert.deepEqual(await failed(), []);
  const app = () => logIn(here, 'app');
  await writeAll(old, { [entity]: { metadata: { a: 'b' } }, [group]: { policies: ['ops', 'extra'] } });
  assert.deepEqual(await failed(app), []);

  const { method_id } = (await old.must('POST', 'identity/mfa/method/totp', { issuer: 'old' })).data;
  const enforcement = 'identity/mfa/login-enforcement/app';
  await writeAll(old, {
    [entity]: { disabled: true },
    [group]: { member_entity_ids: [] },
    [enforcement]: { mfa_method_ids: [method_id], identity_entity_ids: [entity_id] },
  });
  await old.must('DELETE', 'sys/auth/approle');
  assert.deepEqual(await failed(app), [entity, group, enforcement, 'sys/auth/approle/']);
});

test("the source's user of the same name does not replace the caller", async () => {
  const [user, password] = ['auth/userpass/users/admin', 'of the administrator'];
  for (const [site, policy] of [
    [here, 'ops'],
    [old, 'extra'],
  ] as const)
    await writeAll(site, {
      'sys/auth/userpass': { type: 'userpass' },
      [user]: { password, token_policies: [policy] },
    });
  const admin = async () => (await here.must('POST', 'auth/userpass/login/admin', { password })).auth;
  assert.deepEqual(await failed(admin), [user]);
});

test('in a namespace, only the policies of its own tokens are guarded', async () => {
  for (const [site, path] of [
    [here, '*'],
    [old, 'kv/*'],
  ] as const)
    await writeAll(site, { 'sys/namespaces/team': {}, [`team/${ACL}ops`]: rules(ALL, path) });
  for (const [namespace, paths] of [
    ['team/', [`${ACL}ops`]],
    ['', []],
  ] as const) {
    const { auth } = await here.must('POST', `${namespace}auth/token/create`, { policies: ['ops'] });
    assert.deepEqual(
      await failedWith(auth.client_token, '-namespace=team', '-source-namespace=team', '-exclude=identity/'),
      paths,
    );
  }
});
