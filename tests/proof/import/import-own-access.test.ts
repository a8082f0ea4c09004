/** `operator import` by an administrator who has no root token. A test without its own clusters builds on the one before. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ADMIN_POLICY, ON_CALL_POLICY, ON_CALL_ROLE } from '@holdfast/api/operator-policies';
import { importPair, writeAll } from './import-pair.ts';

const { old, here, failedWith, importWith } = await importPair({ after }, 'self-initialized');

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

async function logIn(site = here, role_id = 'ops') {
  return (await site.must('POST', 'auth/approle/login', { role_id })).auth;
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
  assert.match(
    (await importWith(blind.auth.client_token)).stderr,
    /must be able to read auth.token.lookup-self/,
  );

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
    assert.deepEqual(await failedWith(auth.client_token, '-namespace=team', '-source-namespace=team'), paths);
  }
});

test('a generated deployment keeps its operators, and lends their policies to nothing that is imported', async (t) => {
  const { old, here, importWith } = await importPair(t, 'generated');
  const narrow = { policy: 'path "plain/*" { capabilities = ["read"] }' };
  const password = { password: 'of the deployment' };
  const issuer = 'https://vault.test:8200';
  await writeAll(here, {
    'sys/policies/acl/admin': { policy: ADMIN_POLICY },
    'sys/policies/acl/on-call': { policy: ON_CALL_POLICY },
    'auth/token/roles/on-call': ON_CALL_ROLE,
    'identity/oidc/config': { issuer },
    'sys/auth/userpass': { type: 'userpass' },
    'auth/userpass/users/admin': { ...password, token_policies: ['admin'] },
  });
  await writeAll(old, {
    'sys/policies/acl/admin': narrow,
    'sys/policies/acl/on-call': narrow,
    'sys/namespaces/team': {},
    'team/sys/policies/acl/admin': narrow,
    'team/auth/token/roles/named': { allowed_policies: ['admin'] },
    'auth/token/roles/on-call': { allowed_policies: ['reader'] },
    'auth/token/roles/named': { allowed_policies: ['admin'] },
    'auth/token/roles/glob': { allowed_policies_glob: ['on-*'] },
    'auth/token/roles/others': { allowed_policies_glob: ['a*'], disallowed_policies: ['admin'] },
    'sys/auth/userpass': { type: 'userpass' },
    'auth/userpass/users/admin': { password: 'of the source', token_policies: ['reader'] },
  });
  const logIn = async (mount: string) =>
    (await here.must('POST', `auth/${mount}/login/admin`, password)).auth.client_token;
  let token = await logIn('userpass');
  const failed = async (...flags: string[]) => (await importWith(token, ...flags)).failed;
  const roles = ['glob', 'named', 'on-call'].map((name) => `auth/token/roles/${name}`);
  const policies = ['sys/policies/acl/admin', 'sys/policies/acl/on-call'];
  assert.deepEqual(await failed('-overwrite', '-yes'), [...roles, 'sys/auth/userpass/', ...policies]);
  for (const path of ['config', 'provider/default'])
    assert.ok((await here.must('GET', `identity/oidc/${path}`)).data.issuer.startsWith(issuer), path);

  await here.must('POST', 'sys/remount', { from: 'auth/userpass', to: 'auth/staff' });
  token = await logIn('staff');
  // An edited policy is protected too.
  await here.must('POST', 'sys/policies/acl/admin', { policy: ADMIN_POLICY.replace(/^#.*\n/gm, '') });
  const excluded = ['team/', ...policies, ...roles].map((path) => `-exclude=${path}`);
  assert.deepEqual(await failed(...excluded.slice(0, -roles.length)), roles);
  assert.deepEqual((await here.must('GET', 'auth/userpass/users/admin')).data.token_policies, ['reader']);

  const { method_id } = (await old.must('POST', 'identity/mfa/method/totp', { issuer: 'old' })).data;
  const enforcement = 'identity/mfa/login-enforcement/all';
  await old.must('POST', enforcement, { mfa_method_ids: [method_id], auth_method_types: ['userpass'] });
  assert.deepEqual(await failed(...excluded), ['auth/userpass/users/admin', enforcement]);
  for (const rule of ['sys/policies/*', 'sys/seal']) {
    const policy = `path "${rule}" { capabilities = ["${rule === 'sys/seal' ? 'deny' : 'read'}"] }`;
    await old.must('POST', 'sys/policies/acl/default', { policy });
    assert.ok((await failed(...excluded)).includes('sys/policies/acl/default'), rule);
  }
  await here.must('POST', 'sys/policies/acl/last', narrow, { token: await logIn('staff') });
});

const APPROLE = { [`${ACL}ops`]: rules(ALL, '*'), 'sys/auth/approle': { type: 'approle' }, [ROLE]: OPS };

test('a cluster with a plain initialization has no guards, even if it looks like a generated deployment', async (t) => {
  const { old, here, importWith } = await importPair(t);
  await writeAll(here, {
    ...APPROLE,
    [`${ACL}admin`]: { policy: ADMIN_POLICY },
    'auth/token/roles/on-call': ON_CALL_ROLE,
  });
  await writeAll(old, {
    ...APPROLE,
    [`${ACL}admin`]: rules(['read'], 'kv/*'),
    [ROLE]: { ...OPS, role_id: 'new' },
  });
  assert.equal((await importWith((await logIn(here)).client_token, '-overwrite', '-yes')).status, 0);
  await logIn(here, 'new');
  assert.deepEqual(
    here.asked.filter((path) => /lookup-self|policies.check/.test(path)),
    [],
  );
});

test("without -overwrite, no imported role gets the caller's policy in place of a narrower one", async (t) => {
  const { old, here, importWith } = await importPair(t, 'self-initialized');
  const role = 'auth/token/roles/app';
  await writeAll(here, APPROLE);
  await writeAll(old, { [`${ACL}ops`]: rules(['read'], 'kv/*'), [role]: { allowed_policies: ['ops'] } });
  assert.deepEqual((await importWith((await logIn(here)).client_token)).failed, [role, `${ACL}ops`]);
});

test('a token without a login protects the auth methods that were enabled here', async (t) => {
  const { old, here, failedWith } = await importPair(t, 'self-initialized');
  for (const site of [here, old]) await writeAll(site, APPROLE);
  const { auth } = await here.must('POST', 'auth/token/create-orphan', { policies: ['ops'] });
  assert.deepEqual(await failedWith(auth.client_token), ['sys/auth/approle/']);
});

test('a token from before a change of its login cannot run another import', async (t) => {
  const { old, here, failedWith } = await importPair(t, 'self-initialized');
  for (const site of [here, old]) await writeAll(site, APPROLE);
  const entity = `identity/entity/id/${(await logIn(old)).entity_id}`;
  await old.must('POST', entity, { disabled: true });
  const token = (await logIn(here)).client_token;
  for (const flags of [['-dry-run'], []]) assert.ok((await failedWith(token, ...flags)).includes(entity));
  assert.match(String(await failedWith(token)), /log in again/);
  assert.ok((await failedWith((await logIn(here)).client_token)).includes(entity));
});

test('quotas are imported unless they could block the login or a repair', async (t) => {
  const { old, here, failedWith } = await importPair(t, 'self-initialized');
  const [rate, count] = ['sys/quotas/rate-limit/', 'sys/quotas/lease-count/'];
  await writeAll(here, APPROLE);
  const token = (await logIn(here)).client_token;
  const blocking = {
    [`${count}all`]: { max_leases: 10 },
    [`${rate}login`]: { path: 'auth/approle/login', rate: 1, interval: '24h' },
    [`${rate}repair`]: { path: 'sys/quotas/*', rate: 1000, block_interval: '24h' },
  };
  await writeAll(old, {
    ...APPROLE,
    ...blocking,
    'sys/mounts/kv': { type: 'kv' },
    'auth/approle/role/app': {},
    [`${rate}all`]: { rate: 10_000, block_interval: '5m' },
    [`${rate}kv`]: { path: 'kv/rare', rate: 1, interval: '24h' },
    [`${count}app`]: { path: 'auth/approle', role: 'app', max_leases: 1 },
    [`${count}login`]: { path: 'auth/approle', max_leases: 11 },
  });
  assert.deepEqual(await failedWith(token), Object.keys(blocking));
  for (const path of [...Object.keys(blocking), `${count}login`]) await old.must('DELETE', path);
  await here.must('POST', `${count}own`, { max_leases: 1 });
  assert.deepEqual(await failedWith((await logIn(here)).client_token), [`${count}login`]);
});

test('an untested audit device needs one that was enabled here, and that one stays', async (t) => {
  const { old, here, failedWith } = await importPair(t, 'self-initialized');
  const file = (file_path: string, more = {}) => ({ type: 'file', options: { file_path, ...more } });
  await writeAll(here, APPROLE);
  const token = (await logIn(here)).client_token;
  await writeAll(old, {
    'sys/audit/filtered': file('/a', { filter: 'mount_type == approle' }),
    'sys/audit/skipped': file('/b', { skip_test: 'true' }),
    'sys/audit/tested': file('/c'),
  });
  assert.deepEqual(await failedWith(token), ['sys/audit/filtered/', 'sys/audit/skipped/']);
  await writeAll(here, { 'sys/audit/file': file('/d'), 'sys/audit/same': file('/e') });
  await writeAll(old, { 'sys/audit/file': file('/f'), 'sys/audit/same': file('/e') });
  assert.deepEqual(await failedWith(token), ['sys/audit/file/']);
});

test("a namespace inherits its parent's MFA method, or gets a copy if it is imported alone", async (t) => {
  for (const home of ['', 'team/']) {
    const { old, here, importWith } = await importPair(t);
    const { method_id } = (await old.must('POST', 'identity/mfa/method/totp', { issuer: 'old' })).data;
    const enforcement = 'team/identity/mfa/login-enforcement/all';
    await writeAll(old, {
      'sys/namespaces/team': {},
      'team/sys/auth/approle': { type: 'approle' },
      [enforcement]: { mfa_method_ids: [method_id], auth_method_types: ['approle'] },
    });
    if (home !== '') await here.must('POST', 'sys/namespaces/team');
    const flags = [`-namespace=${home}`, `-source-namespace=${home}`];
    for (const more of [[], ['-overwrite', '-yes']])
      assert.equal((await importWith(here.rootToken, ...flags, ...more)).status, 0);
    assert.deepEqual((await here.must('GET', enforcement)).data.mfa_method_ids, [method_id]);
    assert.equal(
      (await here.must('GET', `team/identity/mfa/method/totp/${method_id}`)).data.namespace_path,
      home,
    );
  }
});
