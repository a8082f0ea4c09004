import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AuthBlock, Json } from '../../../model/logical/request.ts';
import { ldapWorld } from '../../../testing/backends/directory.ts';
import { ADMIN, GROUPS, PEOPLE } from '../../directory/testing/memory-directory.ts';

const ANN = `cn=Ann,${PEOPLE}`;
const DIRECT = { binddn: '', bindpass: '' };
const DENIED = '400 invalid credentials';

/** Ann is in the group Devs, which has the policy dev. */
async function world(config: Json = {}) {
  const all = await ldapWorld('auth/ldap', { groupdn: GROUPS, ...config });
  all.directory.put(`cn=Devs,${GROUPS}`, { cn: ['Devs'], member: [ANN] });
  await all.write('groups/devs', { policies: 'dev' });
  return {
    ...all,
    login: async (name = 'ann', password = 'Ann-pw') =>
      (await all.write(`login/${name}`, { password }))['auth'] as AuthBlock,
    tried: (name: string, password: string) => all.refusal('update', `login/${name}`, { password }),
    async renew({ client_token: token }: AuthBlock) {
      const { status, json } = await all.callAs(token, 'update', 'auth/token/renew-self');
      return json['errors'] ? `${status} ${json['errors']}` : (json['auth'] as AuthBlock);
    },
  };
}

test('every spelling of a name gets the same policies and entity, with a search and without one', async () => {
  for (const config of [
    {},
    { ...DIRECT, username_as_alias: true },
    { ...DIRECT, discoverdn: true, case_sensitive_names: true },
  ]) {
    const { write, login } = await world({ token_policies: 'all', ...config });
    for (const name of ['ANN', 'ａnn', 'ann ']) await write(`users/${name}`, { policies: 'of-a-variant' });
    await write('users/Ann', { policies: 'own', groups: 'Local' });
    for (const name of ['Devs', 'Local']) await write(`groups/${name}`, { policies: name });
    const first = await login();
    assert.deepEqual(first.policies, ['all', 'default', 'devs', 'local', 'own']);
    for (const name of ['ANN', 'ａnn', 'ann ', ' Ann']) {
      const { policies, entity_id, metadata } = await login(name);
      assert.deepEqual(
        [policies, entity_id, metadata],
        [first.policies, first.entity_id, { username: 'Ann' }],
        name,
      );
    }
  }
});

test('all spellings count against one lockout, and one that cannot be counted reveals nothing', async () => {
  const { tried, directory, disk, promote } = await world();
  assert.equal(await tried('a¤nn', 'Ann-pw'), DENIED);
  for (const name of ['ann', 'ANN', 'ａnn', ' ann', 'Ann  '])
    assert.equal(await tried(name, 'wrong'), DENIED);
  const { binds } = directory;
  for (const name of ['ann', 'ａnn ', 'a\u00adnn']) assert.match(await tried(name, 'Ann-pw'), /^403/);
  assert.equal(directory.binds, binds);
  assert.match(
    await (await promote(disk.clone())).refusal('update', 'login/aNN', { password: 'Ann-pw' }),
    /^403/,
  );
});

test('no spelling of a name escapes the MFA enforcement of its entity', async () => {
  const { must, login } = await world({ username_as_alias: true });
  const { entity_id: entity } = await login();
  const method = (await must('update', 'identity/mfa/method/totp', { issuer: 'i' }))['data'] as Json;
  await must('update', 'identity/mfa/method/totp/admin-generate', { ...method, entity_id: entity });
  const enforcement = { mfa_method_ids: [method['method_id']], identity_entity_ids: [entity] };
  await must('update', 'identity/mfa/login-enforcement/ann', enforcement);
  for (const name of ['ann', 'ANN', 'ａnn', 'ann ']) {
    const auth = await login(name);
    assert.ok(auth.client_token === '' && auth.mfa_requirement !== null, name);
    assert.doesNotMatch(JSON.stringify(auth), /Ann-pw/);
  }
});

test('names stay text in filters and DNs, and an empty password never binds', async () => {
  for (const config of [{ deny_null_bind: false }, DIRECT]) {
    const { tried, login, directory } = await world(config);
    for (const name of ['a*', '*', 'ann)(cn=*', '\\41nn', `Ann,${PEOPLE}`, 'ann\n'])
      assert.equal(await tried(name, 'Ann-pw'), DENIED, name);
    const odd = `cn=O'B\\, (x)*\\\\,${PEOPLE}`;
    directory.put(odd, { cn: ["O'B, (x)*\\"], userpassword: ['pw'] });
    directory.put(`cn=odd,${GROUPS}`, { cn: ['devs'], member: [odd] });
    assert.deepEqual((await login("o'b, (x)*\\", 'pw')).policies, ['default', 'dev']);
    const { binds } = directory;
    for (const password of ['', '\0'])
      assert.match(await tried('ann', password), /^400 password cannot be of zero length/);
    assert.equal(directory.binds, binds);
  }
});

test('userfilter restricts with a search and without one, and an ambiguous name is refused', async () => {
  for (const config of [{}, DIRECT]) {
    const { tried, login, directory } = await world({
      ...config,
      userfilter: '(&({{.UserAttr}}={{.Username}})(!(title=gone)))',
    });
    await login();
    directory.put(ANN, { ...directory.at(ANN), title: ['gone'] });
    assert.equal(await tried('ann', 'Ann-pw'), DENIED);
  }
  const { tried, directory } = await world();
  directory.put(`cn=other,${PEOPLE}`, { cn: ['ann'], userpassword: ['Ann-pw'] });
  assert.equal(await tried('ann', 'Ann-pw'), DENIED);
});

test('a renewal asks the directory for the password and the groups again', async () => {
  const { must, login, renew, directory } = await world();
  const accessor = ((await must('read', 'sys/auth/ldap'))['data'] as Json)['accessor'];
  const group = (await must('update', 'identity/group', { type: 'external', policies: 'ops' }))[
    'data'
  ] as Json;
  await must('update', 'identity/group-alias', {
    name: 'Ops',
    mount_accessor: accessor,
    canonical_id: group['id'],
  });
  const auth = await login();
  assert.doesNotMatch(
    JSON.stringify(await must('update', 'auth/token/lookup', { token: auth.client_token })),
    /Ann-pw/,
  );
  directory.put(`cn=Ops,${GROUPS}`, { member: [ANN] });
  assert.partialDeepStrictEqual(await renew(auth), { identity_policies: ['ops'] });
  directory.put(`cn=Ops,${GROUPS}`, {});
  assert.deepEqual(((await renew(auth)) as AuthBlock).policies, ['default', 'dev']);
  directory.isAway = true;
  assert.equal(await renew(auth), '500 ldap operation failed: directory.test is away');
  directory.isAway = false;
  directory.put(`cn=Devs,${GROUPS}`, {});
  assert.match(String(await renew(auth)), /^400 .*policies have changed/);
  directory.put(ANN, { cn: ['Ann'], userpassword: ['new'] });
  assert.equal(await renew(auth), '400 failed to renew entry: invalid credentials');
});

test('a result counts only for the alias and the settings that it was asked with', async () => {
  const { login, tried, renew, write, directory } = await world({ userfilter: '(uid={{.Username}})' });
  const ann = { uid: ['ann'], userpassword: ['Ann-pw'] };
  directory.put(ANN, { ...ann, cn: ['Ann'] });
  const auth = await login();
  directory.put(ANN, { ...ann, cn: ['bob'] });
  assert.match(String(await renew(auth)), /^400 .*another entity alias/);
  directory.put(ANN, ann);
  assert.equal(await tried('ann', 'Ann-pw'), '400 missing entity alias attribute value');
  directory.relay = (session) => {
    directory.relay = (later) => later;
    const change = () => write('config', { userfilter: '(title=staff)' });
    return { ...session, search: (search) => change().then(() => session.search(search)) };
  };
  assert.match(await tried('ann', 'Ann-pw'), /^503 the configuration was changed/);
});

test('a policy template sees the name of the login', async () => {
  const { must, write, login, callAs } = await world();
  const accessor = ((await must('read', 'sys/auth/ldap'))['data'] as Json)['accessor'];
  const policy = `path "home/{{identity.entity.aliases.${accessor}.metadata.name}}" { capabilities = ["read"] }`;
  await must('update', 'sys/policies/acl/dev', { policy });
  await write('config', { token_ttl: 60 });
  for (const [typed, folder] of [
    ['Ann', 'home/Ann'],
    ['ann', 'home/ann'],
    ['ANN', 'home/Ann'],
  ] as const) {
    const { client_token: token, lease_duration: ttl } = await login(typed);
    const { json } = await callAs(token, 'update', 'sys/capabilities-self', { paths: [folder, 'home/ANN'] });
    assert.deepEqual([json[folder], json['home/ANN'], ttl], [['read'], ['deny'], 60]);
  }
});

test('an outage or a wrong bind password locks nobody out, and causes no guessing', async () => {
  const { tried, write, login, directory } = await world({ bindpass: 'typo' });
  for (let n = 0; n < 6; n++) assert.match(await tried('ann', 'Ann-pw'), /^500 .*failed to bind as binddn/);
  assert.equal(directory.failedBinds, 6);
  await write('config', { bindpass: 'first' });
  await login();
});

test('the bind password rotates on request and on schedule, and survives a failover that loses rotations', async () => {
  const { write, read, pass, login, directory, disk, promote } = await world();
  const copy = disk.clone();
  const seen = new Set(['first']);
  const isNew = () => seen.size < seen.add(String(directory.at(ADMIN)?.['userpassword'])).size;
  await write('config/rotate-root');
  assert.ok(isNew());
  await write('config', { rotation_period: '1h', bindpass: '' });
  await pass(3610);
  assert.ok(isNew());
  await login();
  const shown = JSON.stringify(await read('config'));
  assert.ok(![...seen].some((password) => shown.includes(password)));
  await (await promote(copy)).write('login/ann', { password: 'Ann-pw' });
});

test('a mistake in the configuration is refused, and changes nothing', async () => {
  const { read, refusal } = await world();
  const before = await read('config');
  for (const body of [
    ...['', 'ldapi:///run/slapd', 'ldap://', 'ldap://u:secret@host', 'ldap://host:70000', 'host'].map(
      (url) => ({ url }),
    ),
    { rotation_url: 'https://host' },
    { tls_min_version: 'tls13' },
    { dereference_aliases: 'sometimes' },
    { certificate: 'no PEM' },
    { client_tls_key: 'alone' },
    { userattr: 'cn=*)(uid' },
    { userfilter: '({{.Name}})' },
    { groupfilter: '{{' },
    { userfilter: '(&(cn={{.Username}})' },
    { groupfilter: `${'(!'.repeat(15_000)}(a=b)${')'.repeat(15_000)}` },
    { rotation_policy: 'any' },
    { rotation_period: 60, ...DIRECT },
  ]) {
    assert.match(await refusal('update', 'config', body), /^400 (?!.*secret)/, JSON.stringify(body));
  }
  // Terraform's tests look for these words.
  for (const field of ['request_timeout', 'connection_timeout', 'token_ttl']) {
    assert.match(
      await refusal('update', 'config', { [field]: -20 }),
      new RegExp(`^400 .*"${field}": cannot provide negative value '-20'`),
    );
  }
  assert.deepEqual(await read('config'), before);
});

test('users and groups are listed whole, and token_bound_cidrs holds before any bind', async () => {
  const { write, read, must, tried, directory } = await world({ token_bound_cidrs: '10.0.0.0/8' });
  await write('groups/Site/Ops Team', { policies: 'B,a' });
  await write('users/Ann', { groups: 'X,b,b' });
  assert.deepEqual((await must('list', 'auth/ldap/groups/'))['data'], { keys: ['devs', 'site/ops team'] });
  assert.deepEqual(
    [await read('groups/site/OPS team'), await read('users/ann')],
    [{ policies: ['a', 'b'] }, { groups: 'b,x', policies: [] }],
  );
  assert.match(await tried('ann', 'Ann-pw'), /^403/);
  assert.equal(directory.binds, 0);
});

test('a login without groups warns, and a groupdn that does not exist is logged once an hour', async () => {
  const { write, env, pass } = await world();
  const warningsOf = async (name: string) =>
    (await write(`login/${name}`, { password: `${name}-pw` }))['warnings'];
  const none = (dn: string) => [
    `no LDAP groups found in groupDN "${dn}"; only policies from locally-defined groups available`,
  ];
  const logged = () =>
    env.log.lines
      .filter(({ level, message }) => level === 'warn' && message.includes('groupdn does not exist'))
      .map(({ fields }) => fields['groupdn']);
  assert.deepEqual([await warningsOf('Ann'), await warningsOf('bob'), logged()], [null, none(GROUPS), []]);
  const typo = `ou=typo,${GROUPS}`;
  await write('config', { groupdn: typo });
  assert.deepEqual([await warningsOf('Ann'), await warningsOf('bob')], [none(typo), none(typo)]);
  assert.deepEqual(logged(), [typo]);
  await pass(3600);
  await warningsOf('Ann');
  assert.deepEqual(logged(), [typo, typo]);
  await write('config', { groupdn: '' });
  assert.equal(await warningsOf('Ann'), null);
});
