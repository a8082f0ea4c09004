import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpReply } from '../../../../base/outside.ts';
import { waitedFor } from '../../../../base/testing/env.ts';
import { reply } from '../../../../base/testing/outside.ts';
import { jwtWorld } from '../../../../testing/backends/jwt.ts';
import { CLIENT } from '../../jose/testing/issuer.ts';
import { ADMIN, graphAnswer, type Memberships, ROBOT, testGoogle } from './testing/directories.ts';

const HERE = 'http://localhost:8250/oidc/callback';
const AZURE = { provider: 'azure', fetch_groups: true };
const WANTED = 'staff@x.test';

const endingInWanted = (count: number) => [
  ...Array.from({ length: count - 1 }, (_, at) => `${at}@x.test`),
  WANTED,
];
const overage = (endpoint = 'https://graph.windows.net/tenant/users/ann/getMemberObjects') => ({
  _claim_names: { groups: 'src1' },
  _claim_sources: { src1: { endpoint } },
});

/** The group WANTED has the policy "staff". `trouble.at` may answer in place of a service. */
async function withDirectories(memberships: Memberships = { ann: [WANTED] }) {
  const world = await jwtWorld();
  const { env, ask, write, issuer } = world;
  const google = await testGoogle(env, memberships);
  const asked: string[] = [];
  const trouble: { at?: (url: string) => HttpReply | undefined | Promise<undefined> } = {};
  world.other.answer = async (question) => {
    if (question.url.startsWith(issuer.url)) return issuer.answer(question);
    asked.push(question.url);
    return (
      (await trouble.at?.(question.url)) ?? google.answer(question) ?? graphAnswer(memberships, question)
    );
  };
  const common = { user_claim: 'sub', groups_claim: 'groups', groups_claim_optional: true };
  const role = (more = {}) =>
    write('jwt/role/app', { ...common, role_type: 'jwt', bound_subject: 'ann', ...more });
  await role();
  await write('jwt/role/web', { ...common, allowed_redirect_uris: HERE });
  const group = await ask('update', 'identity/group', { body: { type: 'external', policies: 'staff' } });
  const { accessor } = (await ask('read', 'sys/auth/jwt')).data;
  await ask('update', 'identity/group-alias', {
    body: { name: WANTED, canonical_id: group.data['id'], mount_accessor: accessor },
  });
  const client = {
    oidc_discovery_url: issuer.url,
    oidc_client_id: CLIENT.id,
    oidc_client_secret: CLIENT.secret,
  };
  const configure = (provider_config: object) => write('jwt/config', { ...client, provider_config });
  const gsuite = (more = {}) =>
    configure({
      provider: 'gsuite',
      fetch_groups: true,
      gsuite_service_account: google.key,
      gsuite_admin_impersonate: ADMIN,
      ...more,
    });
  const outcomeOf = async (login: ReturnType<typeof ask>) => {
    const { status, auth, errors } = await waitedFor(env, login);
    return status === 200 ? String(auth['identity_policies'] ?? '') : `${status} ${errors}`;
  };
  const logIn = async (claims = {}, distributed_claim_access_token = 'access ann') =>
    outcomeOf(
      world.login({
        role: 'app',
        jwt: await issuer.sign({ sub: 'ann', oid: 'ann', ...claims }),
        distributed_claim_access_token,
      }),
    );
  /** Runs a browser login at the issuer, and returns a function that sends the callback request. */
  async function browse(claims = {}) {
    const { data } = await write('jwt/oidc/auth_url', { role: 'web', redirect_uri: HERE });
    const { code, state } = issuer.logIn(String(data['auth_url']), { sub: 'ann', ...claims });
    return () => outcomeOf(ask('read', 'auth/jwt/oidc/callback', { token: '', query: { code, state } }));
  }
  return { ...world, memberships, google, asked, trouble, role, configure, gsuite, logIn, browse };
}

test('an Entra ID overage is resolved at Microsoft Graph, and only for a valid token', async () => {
  const { configure, logIn, browse, asked, memberships } = await withDirectories();
  await configure({ provider: 'azure' });
  assert.equal(await logIn({ groups: ['other'] }), '');
  assert.match(await logIn({ ...overage(), exp: 1 }), /^400 error validating token/);
  assert.match(await logIn(overage(), ''), /^400 .*send distributed_claim_access_token/);
  assert.match(await logIn(overage('http://graph.test/')), /^400 .*not an https URL/);
  assert.equal(await logIn(overage()), 'staff');
  assert.deepEqual(asked, ['https://graph.microsoft.com/v1.0/tenant/users/ann/getMemberObjects']);
  for (const count of [11_000, 11_001]) {
    memberships['ann'] = endingInWanted(count);
    assert.equal(await (await browse(overage()))(), 'staff');
  }
});

test("fetched groups replace those of the token, and are never another user's", async () => {
  const { configure, logIn, role } = await withDirectories({ ann: [], bob: [WANTED] });
  await configure(AZURE);
  assert.equal(await logIn({ oid: 'ann', groups: [WANTED] }), '');
  assert.match(await logIn({ oid: 'ann' }, 'access bob'), /^400 .*another user/);
  assert.match(await logIn({ oid: undefined }, 'access bob'), /^400 .*no oid claim/);
  await role({ bound_claims: { groups: WANTED } });
  assert.match(await logIn({ groups: [WANTED] }), /^400 error validating claims/);
  assert.equal(await logIn({ oid: 'bob' }, 'access bob'), 'staff');
  await configure({ provider: 'azure' });
  const ofOwner = overage('https://graph.microsoft.com/v1.0/me/getMemberObjects');
  assert.match(await logIn(ofOwner, 'access bob'), /^400 .*another user/);
});

test('Retry-After is obeyed, and a callback can be repeated after longer throttling', async () => {
  const { configure, browse, trouble, asked, env } = await withDirectories();
  await configure(AZURE);
  const end = env.clock.now() + 60_000;
  trouble.at = () => {
    const seconds = Math.ceil((end - env.clock.now()) / 1000);
    return seconds > 0 ? reply({}, 429, { 'retry-after': String(seconds) }) : undefined;
  };
  const callback = await browse();
  assert.match(await callback(), /^500 failed to fetch groups: .*429/);
  await env.clock.advance(50_000);
  assert.deepEqual([await callback(), asked.length], ['staff', 3]);
});

test('an incomplete list of groups fails the login', async () => {
  const { configure, gsuite, logIn, trouble, role } = await withDirectories({ ann: endingInWanted(201) });
  await configure(AZURE);
  for (const [page, reason] of [
    [{}, /^400 .*malformed/],
    [{ value: [WANTED, null] }, /^400 .*malformed/],
    [{ value: endingInWanted(20_001) }, /^400 .*more than/],
    [{ value: [WANTED], '@odata.nextLink': 'https://graph.microsoft.com/again' }, /^400 .*does not end/],
    [{ value: [WANTED], '@odata.nextLink': 'https://other.test/' }, /^400 .*another server/],
  ] as const) {
    trouble.at = (url) => (url.includes('/me?') ? undefined : reply(page));
    assert.match(await logIn(), reason);
  }
  await gsuite({ groups_recurse_max_depth: 1 });
  const empty = { ...reply({}), body: new Uint8Array() };
  for (const part of ['pageToken=', 'userKey=0'])
    for (const answer of [
      reply({}, 403),
      reply({}, 404),
      reply({}, 503),
      reply({ groups: [{}] }),
      reply([]),
      empty,
    ]) {
      trouble.at = (url) => (url.includes(part) ? answer : undefined);
      assert.match(await logIn(), answer.status === 503 ? /^500 failed to fetch/ : /^400 failed to fetch/);
    }
  await gsuite();
  trouble.at = () => role({ user_claim: 'email' }).then(() => undefined);
  assert.match(await logIn({ email: 'bob' }), /^503 the role was changed/);
});

test('Google Workspace groups are paged, throttled, nested and filtered by domain', async () => {
  const { gsuite, logIn, browse, trouble, memberships } = await withDirectories({ ann: endingInWanted(401) });
  await gsuite();
  const reasons = ['userRateLimitExceeded', 'quotaExceeded'];
  trouble.at = (url) =>
    url.includes('pageToken=') && reasons.length > 0
      ? reply({ error: { errors: [{ reason: reasons.pop() }] } }, 403)
      : undefined;
  assert.deepEqual([await (await browse())(), reasons], ['staff', []]);
  Object.assign(memberships, { ann: ['a', 'b'], a: ['c'], c: ['d', 'a'], b: ['d'], d: [WANTED] });
  for (const [depth, domain, policies] of [
    [1, '', ''],
    // Vault finds d through a and c first, and does not return to it through b.
    [2, '', ''],
    ['3', '', 'staff'],
    [99, '', 'staff'],
    [99, 'y.test', ''],
  ]) {
    await gsuite({ groups_recurse_max_depth: depth, domain });
    assert.equal(await logIn(), policies);
  }
});

test('a direct group on a later page has the depth at which an earlier page led to it', async () => {
  const { gsuite, logIn, memberships } = await withDirectories({ ann: ['a', 'b'], a: ['b'], b: [WANTED] });
  await gsuite({ groups_recurse_max_depth: 1 });
  assert.equal(await logIn(), 'staff');
  memberships['ann'] = ['a', ...endingInWanted(200).slice(0, -1), 'b'];
  assert.equal(await logIn(), '');
});

test('custom schemas become claims', async () => {
  const { gsuite, role, login, logIn, issuer } = await withDirectories();
  await role({ bound_claims: { '/Work/desk': '7' }, claim_mappings: { '/Work/desk': 'desk' } });
  await gsuite({ user_custom_schemas: 'Work' });
  assert.match(await logIn(), /is missing/);
  await gsuite({ user_custom_schemas: 'Work', fetch_user_info: 'true', fetch_groups: false });
  const { auth } = await login({ role: 'app', jwt: await issuer.sign({ sub: 'ann' }) });
  assert.deepEqual(auth['metadata'], { desk: '7', role: 'app' });
});

test('each kind of Google credential works, and none is read back', async () => {
  const { gsuite, logIn, google, outside, asked, ask, env } = await withDirectories();
  await gsuite({ GSuite_Service_Account: google.key });
  assert.doesNotMatch(JSON.stringify(await ask('read', 'auth/jwt/config')), /service_account/i);
  assert.deepEqual([await logIn(), await logIn(), asked.length], ['staff', 'staff', 3]);
  google.revokeTokens();
  assert.equal(await logIn(), 'staff');
  await gsuite({ gsuite_admin_impersonate: 'other@x.test' });
  assert.match(await logIn(), /^400 .*unauthorized_client/);
  await gsuite({ gsuite_service_account: '' });
  assert.match(JSON.stringify(env.log.lines), /gsuite_service_account was removed/);
  for (const settings of [
    { gsuite_service_account: '/key.json' },
    {},
    { impersonate_principal: ROBOT },
    { impersonate_principal: ROBOT, gsuite_admin_impersonate: '' },
  ]) {
    Object.assign(outside, { google: google.ambient });
    assert.match(
      String((await gsuite({ gsuite_service_account: google.key.slice(1) })).errors),
      /is neither [\w ]+$/,
    );
    await gsuite({ gsuite_service_account: '', ...settings });
    assert.equal(await logIn(), 'staff');
    Object.assign(outside, { google: undefined });
    assert.match(await logIn(), /^400 .*cannot use the server's/);
  }
});
