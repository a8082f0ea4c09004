/** Tests the OIDC browser login, with the requests that clients and browsers send. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../../base/bytes.ts';
import { handlerFixture } from '../../../../requests/kernel/testing/call.ts';
import { jwtWorld } from '../../../../testing/backends/jwt.ts';
import { CLIENT } from '../../jose/testing/issuer.ts';
import { isAllowedRedirect } from './address.ts';
import { attachPosted, beginLogin, takeLogin } from './started.ts';

const HERE = 'http://localhost:8250/oidc/callback';
const ROLE = {
  user_claim: 'sub',
  allowed_redirect_uris: [HERE, 'https://vault.test/ui/vault/auth/oidc/oidc/callback'],
};

async function withBrowser(config: object = {}, role: object = {}) {
  const world = await jwtWorld();
  const { write, ask, issuer } = world;
  const client = { oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret, default_role: 'staff' };
  const set = { oidc_discovery_url: issuer.url, ...client, ...config };
  assert.equal((await write('oidc/config', set)).status, 204);
  assert.equal((await write('oidc/role/staff', { ...ROLE, ...role })).status, 204);

  /** The address at which the browser logs in. */
  async function begin(more: object = {}): Promise<string> {
    const body = { redirect_uri: HERE, client_nonce: 'mine', ...more };
    const { data } = await ask('update', 'auth/oidc/oidc/auth_url', { token: '', body });
    return String(data['auth_url']);
  }
  const end = (query: Readonly<Record<string, string>>) =>
    ask('read', 'auth/oidc/oidc/callback', { token: '', query: { client_nonce: 'mine', ...query } });
  const logIn = async (person: object) => {
    const { code, state } = issuer.logIn(await begin(), { ...person });
    return end({ code, state });
  };
  return { ...world, begin, end, logIn };
}

test('a user logs in at the issuer, and the token is built from their claims and user info', async () => {
  const { logIn } = await withBrowser(
    {},
    { token_policies: 'one', claim_mappings: { team: 'team', mail: 'mail' } },
  );
  const { status, auth } = await logIn({ sub: 'ann', mail: 'ann@x.test' });
  assert.equal(status, 200);
  assert.deepEqual(
    [auth['policies'], auth['metadata']],
    [['default', 'one'], { role: 'staff', team: 'blue', mail: 'ann@x.test' }],
  );
});

test('a state is valid once, for ten minutes, and only for its mount and client', async () => {
  const { begin, end, issuer, env, ask } = await withBrowser();
  const lost = /^Vault login failed\. Expired or missing OAuth state\./;
  const { code, state } = issuer.logIn(await begin(), { sub: 'ann' });
  await ask('update', 'auth/jwt/config', { body: { jwks_url: `${issuer.url}/keys` } });
  const elsewhere = await ask('read', 'auth/jwt/oidc/callback', { token: '', query: { code, state } });
  assert.match(elsewhere.errors[0] ?? '', lost);
  assert.equal((await end({ code, state })).status, 200);
  assert.match((await end({ code, state })).errors[0] ?? '', lost);
  const stolen = issuer.logIn(await begin(), { sub: 'ann' });
  assert.deepEqual((await end({ ...stolen, client_nonce: 'other' })).errors, ['invalid client_nonce']);
  assert.match((await end(stolen)).errors[0] ?? '', lost);
  const late = issuer.logIn(await begin(), { sub: 'ann' });
  await env.clock.advance(10 * 60_000);
  assert.match((await end(late)).errors[0] ?? '', lost);
});

test('a token for another audience, another login or from another issuer is refused', async () => {
  const { logIn, issuer, begin, end } = await withBrowser();
  for (const [claims, text] of [
    [{ aud: 'other' }, 'the aud claim does not name this client alone'],
    [{ aud: [CLIENT.id, 'other'] }, 'the aud claim does not name this client alone'],
    [{ azp: 'other' }, 'the azp claim names another client'],
    [{ nonce: 'x' }, 'invalid id_token nonce'],
    [{ iss: 'https://evil.test' }, 'invalid issuer (iss) claim'],
    [{ at_hash: 'x' }, 'the at_hash claim does not fit'],
    [{ sub: '' }, 'the sub claim is missing'],
    [{ exp: undefined }, 'the exp claim is missing'],
  ] as const) {
    const { status, errors } = await logIn({ sub: 'ann', ...claims });
    assert.deepEqual([status, errors], [400, [`Vault login failed. Error exchanging oidc code: "${text}".`]]);
  }
  assert.equal((await logIn({ sub: 'ann', aud: [CLIENT.id, 'other'], azp: CLIENT.id })).status, 200);
  const { state } = issuer.logIn(await begin(), { sub: 'ann' });
  assert.deepEqual((await end({ code: 'invented', state })).errors, [
    'Vault login failed. Error exchanging oidc code: "the issuer returned status 400 and invalid_grant: no such code".',
  ]);
});

test('an ID token needs a key and an algorithm of the issuer, and user info must be about its subject', async () => {
  const { logIn, issuer, other, key } = await withBrowser({}, { bound_claims: { team: 'blue' } });
  for (const [path, body, why] of [
    ['/token', { id_token: await key.sign({ sub: 'ann' }), access_token: 'a' }, /signature/],
    [
      '/token',
      { id_token: await key.sign({}, { alg: 'PS256' }), access_token: 'a' },
      /unsupported algorithm/,
    ],
    ['/userinfo', { sub: 'bob', team: 'blue' }, /team|another subject/],
  ] as const) {
    const reply = { status: 200, headers: {}, body: utf8(JSON.stringify(body)) };
    other.answer = async (question) => (question.url.endsWith(path) ? reply : issuer.answer(question));
    assert.match(String((await logIn({ sub: 'ann' })).errors), why);
  }
});

test('a login that has begun ends with its role, and with the client of the mount', async () => {
  const { begin, end, issuer, ask, write } = await withBrowser();
  const [first, second] = [issuer.logIn(await begin(), {}), issuer.logIn(await begin(), {})];
  await ask('delete', 'auth/oidc/role/staff');
  assert.match(String((await end(first)).errors), /Role could not be found/);
  await write('oidc/config', { oidc_discovery_url: issuer.url });
  assert.match(String((await end(second)).errors), /missing OAuth state/);
});

test('a token without iat holds until its exp, and from its nbf when it has one', async () => {
  const { logIn, env } = await withBrowser();
  const now = Math.trunc(env.clock.now() / 1000);
  const timed = (times: object) => logIn({ sub: 'ann', iat: undefined, exp: now + 3600, ...times });
  assert.equal((await timed({})).status, 200);
  for (const [times, why] of [
    [{ exp: now - 120 }, /token is expired/],
    [{ nbf: now + 120 }, /token not yet valid/],
    [{ iat: now + 120 }, /token not yet valid/],
  ] as const) {
    assert.match(String((await timed(times)).errors), why);
  }
});

test('an issuer that refuses the client secret in the header gets it in the form', async () => {
  const { logIn, issuer, write } = await withBrowser();
  issuer.wantSecretInForm();
  assert.equal((await logIn({ sub: 'ann' })).status, 200);
  const client = { oidc_client_id: CLIENT.id, oidc_client_secret: 'wrong', default_role: 'staff' };
  await write('oidc/config', { oidc_discovery_url: issuer.url, ...client });
  assert.deepEqual((await logIn({ sub: 'ann' })).errors, [
    'Vault login failed. Error exchanging oidc code: "the issuer returned status 401 and invalid_client".',
  ]);
});

test('a code that the issuer does not know is sent once', async () => {
  const { begin, end, issuer } = await withBrowser();
  const { state } = issuer.logIn(await begin(), { sub: 'ann' });
  assert.equal((await end({ code: 'invented', state })).status, 400);
  assert.equal(issuer.asked.filter((path) => path === '/token').length, 1);
});

test("a role's bounds apply to browser logins, and max_age requires a recent authentication", async () => {
  const { logIn, env, begin } = await withBrowser(
    {},
    { bound_subject: 'ann', max_age: '1h', oidc_scopes: 'groups' },
  );
  const { searchParams } = new URL(await begin());
  assert.deepEqual([searchParams.get('max_age'), searchParams.get('scope')], ['3600', 'openid groups']);
  const ago = (minutes: number) => ({ auth_time: Math.trunc(env.clock.now() / 1000) - minutes * 60 });
  assert.equal((await logIn({ sub: 'ann', ...ago(59) })).status, 200);
  assert.match((await logIn({ sub: 'ann', ...ago(62) })).errors[0] ?? '', /older than max_age allows/);
  assert.match((await logIn({ sub: 'ann' })).errors[0] ?? '', /auth_time claim is missing/);
  assert.deepEqual((await logIn({ sub: 'bob', ...ago(0) })).errors, [
    'Vault login failed. sub claim does not match bound subject',
  ]);
});

test('browsers are sent only where the role says, and the log tells what was wrong', async () => {
  const { begin, env, issuer, ask, write } = await withBrowser();
  assert.equal(await begin({ redirect_uri: 'https://evil.test/' }), '');
  const { fields } = env.log.lines.at(-1) ?? {};
  assert.equal(fields?.['reason'], 'allowed_redirect_uris of the role lacks https://evil.test/');
  issuer.stop();
  await env.clock.advance(25 * 60 * 60_000);
  assert.equal((await write('oidc/oidc/auth_url', { redirect_uri: HERE })).status, 500);
  assert.match(String(env.log.lines.at(-1)?.fields['reason']), /is not responding/);
  const of = async (mount: string, body: object) =>
    (await ask('update', `auth/${mount}/oidc/auth_url`, { token: '', body: { ...body } })).errors;
  assert.deepEqual(await of('oidc', {}), ['missing redirect_uri']);
  assert.deepEqual(await of('oidc', { role: 'none', redirect_uri: HERE }), [
    'role "none" could not be found',
  ]);
  assert.deepEqual(await of('jwt', {}), ['could not load configuration']);
  await write('jwt/config', { jwt_validation_pubkeys: (await jwtWorld()).key.pem });
  assert.deepEqual(await of('jwt', {}), ['OIDC login is not configured for this mount']);
});

test('an issuer without a login for browsers gives the parameters alone, and a line in the log', async () => {
  const { begin, other, env, write } = await withBrowser();
  const document = { issuer: 'https://other.test', jwks_uri: 'https://other.test/keys' };
  other.answer = async () => ({ status: 200, headers: {}, body: utf8(JSON.stringify(document)) });
  const client = { oidc_client_id: CLIENT.id, oidc_client_secret: CLIENT.secret, default_role: 'staff' };
  await write('oidc/config', { oidc_discovery_url: document.issuer, ...client });
  assert.match(await begin(), /^\?client_id=holdfast&code_challenge=/);
  assert.match(String(env.log.lines.at(-1)?.fields['reason']), /has no authorization_endpoint/);
});

test('a client that floods pending logins evicts only its own', async () => {
  const at = handlerFixture();
  const login = {
    role: 'r',
    redirectUri: HERE,
    nonce: 'n',
    verifier: 'v',
    clientNonce: '',
    loggedInSince: 0,
  };
  const mine = beginLogin(at, { ...login, remoteAddress: '192.0.2.1' });
  const first = beginLogin(at, { ...login, remoteAddress: '10.0.0.1' });
  for (let i = 0; i < 50_100; i++) beginLogin(at, { ...login, remoteAddress: '10.0.0.1' });
  assert.equal(takeLogin(at, first), undefined);
  assert.equal(takeLogin(at, mine)?.remoteAddress, '192.0.2.1');
});

test("long posts count by their size, and evict only their client's logins", () => {
  const at = handlerFixture();
  const login = {
    role: 'r',
    redirectUri: HERE,
    nonce: 'n',
    verifier: 'v',
    clientNonce: '',
    loggedInSince: 0,
  };
  const mine = beginLogin(at, { ...login, remoteAddress: '192.0.2.1' });
  const posted = { code: 'c'.repeat(1024 * 1024), idToken: '' };
  const states = Array.from({ length: 60 }, () => {
    const state = beginLogin(at, { ...login, remoteAddress: '10.0.0.1' });
    assert.ok(attachPosted(at, state, posted));
    return state;
  });
  const kept = states.filter((state) => takeLogin(at, state)?.posted?.code === posted.code);
  // Each counts as 1,025 of 50,000.
  assert.deepEqual(kept, states.slice(-48));
  assert.equal(takeLogin(at, mine)?.remoteAddress, '192.0.2.1');
});

test('a loopback redirect URI may use any port, and other URIs must match exactly', () => {
  const allowed = [HERE, 'http://[::1]/cb', 'https://Vault.test/cb?x=1'];
  for (const [uri, expected] of [
    ['http://localhost:1/oidc/callback', true],
    ['http://localhost/oidc/callback', true],
    ['http://[::1]:99/cb', true],
    ['http://localhost:8250/other', false],
    ['https://localhost:8250/oidc/callback', false],
    ['http://127.0.0.1:8250/oidc/callback', false],
    ['https://vault.test/cb?x=1', true],
    ['https://vault.test:8200/cb?x=1', false],
    ['https://vault.test/cb', false],
    ['http://localhost.evil.test/oidc/callback', false],
    ['nonsense', false],
  ] as const) {
    assert.equal(isAllowedRedirect(uri, allowed), expected, uri);
  }
});

test('a posted answer is kept for the page that began the login, which then ends it', async () => {
  const { begin, end, issuer, ask, write } = await withBrowser({ oidc_response_mode: 'form_post' });
  const address = await begin({ redirect_uri: 'https://vault.test/ui/vault/auth/oidc/oidc/callback' });
  assert.equal(new URL(address).searchParams.get('response_mode'), 'form_post');
  const { code, state, uri } = issuer.logIn(address, { sub: 'ann' });
  assert.equal(uri, 'https://vault.test/v1/auth/oidc/oidc/callback', 'a page cannot take a post');
  const post = (mount: string, body: object) =>
    ask('update', `auth/${mount}/oidc/callback`, { token: '', body: { ...body } });
  const wrong = await post('oidc', { state: '</script>', code });
  assert.equal(wrong.status, 400);
  const taken = (await post('oidc', { state, code })) as unknown as { status: number; body: string };
  assert.equal(taken.status, 200);
  const told = { source: 'oidc-callback', path: 'oidc', code: 'no_code', state };
  assert.ok(taken.body.includes(`postMessage(${JSON.stringify(told)}, window.origin)`));
  assert.equal((await end({ state, code: 'no_code' })).status, 200);
  await write('jwt/config', { jwks_url: `${issuer.url}/keys` });
  assert.equal((await post('jwt', { state, code })).status, 405);
});

test('an id_token that the browser brings is enough when it was asked for', async () => {
  const config = { oidc_response_mode: 'form_post', oidc_response_types: 'id_token' };
  const { begin, end, issuer, ask } = await withBrowser(config);
  const { searchParams } = new URL(await begin());
  const [state, nonce, type] = ['state', 'nonce', 'response_type'].map(
    (name) => searchParams.get(name) ?? '',
  );
  assert.deepEqual([type, searchParams.has('code_challenge')], ['id_token', false]);
  const idToken = await issuer.sign({ sub: 'ann', aud: CLIENT.id, nonce });
  await ask('update', 'auth/oidc/oidc/callback', { token: '', body: { state, id_token: idToken } });
  assert.equal((await end({ state: state ?? '' })).status, 200);
  const { searchParams: again } = new URL(await begin());
  const stolen = { state: again.get('state') ?? '', id_token: idToken };
  await ask('update', 'auth/oidc/oidc/callback', { token: '', body: stolen });
  assert.deepEqual((await end({ state: stolen.state })).errors, [
    'Token verification failed. invalid id_token nonce',
  ]);
});

test('a namespace of the redirect URI travels in the state', async () => {
  const { begin, end, issuer } = await withBrowser();
  const address = await begin({ redirect_uri: `${HERE}?namespace=team` });
  const { code, state, uri } = issuer.logIn(address, { sub: 'ann' });
  assert.deepEqual([uri, state.split(',')[1]], [HERE, 'ns=team']);
  assert.equal((await end({ code, state })).status, 200);
});

test('an outage of the user info ends only a login that needs a claim from it', async () => {
  const { logIn, begin, end, other, issuer } = await withBrowser({}, { claim_mappings: { team: 'team' } });
  other.answer = (question) =>
    question.url.endsWith('/userinfo') ? Promise.reject(new Error('away')) : issuer.answer(question);
  assert.equal((await logIn({ sub: 'ann', team: 'blue' })).status, 200);
  const back = issuer.logIn(await begin(), { sub: 'ann' });
  assert.equal((await end(back)).status, 500);
  delete other.answer;
  assert.equal((await end(back)).status, 200);
});
