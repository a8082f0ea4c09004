/** The authorization code flow. The tests share one server with request workers. */
import assert from 'node:assert/strict';
import { createHash, createPublicKey, verify, type webcrypto } from 'node:crypto';
import { test } from 'node:test';
import type { Json } from '../../../../../model/logical/request.ts';
import {
  CALLBACK,
  claimsIn,
  Flow,
  OIDC,
  outcome,
  prepare,
} from '../../../../../testing/backends/oidc-provider.ts';
import { Sites } from '../../../../../testing/sites.ts';
import { CODES } from './codes.ts';

const sites = new Sites();
sites.workers = { count: 2 };
const site = await sites.add('a');
const { clock } = sites.env;
const flow = new Flow(sites, site);
await prepare(site);
const { token, entity } = await flow.logIn();
const app = await flow.client('app', { id_token_ttl: '10m', access_token_ttl: '20m' });
const native = await flow.client('native', { client_type: 'public' });
const accessor = (await site.read('sys/auth/approle')).text('data.accessor');
for (const [name, template] of Object.entries({
  user: '{"name": {{identity.entity.name}}}',
  groups: '{"groups": {{identity.entity.groups.names}}}',
  host: `{"host": {{identity.entity.aliases.${accessor}.metadata.host}}}`,
  clash: '{"name": "x"}',
  quoted: '{"teams": "{{identity.entity.groups.names}}"}',
}))
  await flow.send(`${OIDC}/scope/${name}`, { template });
await flow.send(`${OIDC}/provider/default`, { scopes_supported: 'user,groups,host,clash,quoted' });
await flow.send(`${OIDC}/provider/other`, { allowed_client_ids: app.client_id });
await flow.send(`identity/entity/id/${entity}`, { name: 'ann' });
const team = (await flow.send('identity/group', { name: 'team', member_entity_ids: entity })).text('data.id');
const all = (await flow.send('identity/group', { name: 'all', member_group_ids: team })).text('data.id');

const USED = '400 invalid_grant: authorization grant is invalid or expired';
const VERIFIER = 'v'.repeat(43);
const S256 = {
  code_challenge: createHash('sha256').update(VERIFIER).digest('base64url'),
  code_challenge_method: 'S256',
};

test('a code gives a signed ID token and an access token, with the claims of the requested scopes', async () => {
  const code = await flow.code(token, app, { scope: 'openid user groups unknown', nonce: 'n' });
  const answer = await flow.exchange(code, app);
  assert.deepEqual([answer.at('token_type'), answer.at('expires_in')], ['Bearer', 1200]);
  assert.equal(answer.headers['pragma'], 'no-cache');
  const [head, body, signature = ''] = answer.text('id_token').split('.');
  const key = (await site.read(`${OIDC}/provider/default/.well-known/keys`)).at(
    'keys.0',
  ) as webcrypto.JsonWebKey;
  const signed = Buffer.from(`${head}.${body}`);
  assert.ok(
    verify(null, signed, createPublicKey({ key, format: 'jwk' }), Buffer.from(signature, 'base64url')),
  );
  const half = (value: string) => createHash('sha512').update(value).digest().toString('base64url', 0, 32);
  const { iat, exp, ...claims } = claimsIn(answer.text('id_token'));
  const user = { sub: entity, name: 'ann', groups: ['team', 'all'] };
  assert.equal(Number(exp) - Number(iat), 600);
  assert.deepEqual(claims, {
    ...user,
    iss: `${site.vault.core.config.apiAddress}/v1/${OIDC}/provider/default`,
    aud: app.client_id,
    namespace: 'root',
    nonce: 'n',
    at_hash: half(answer.text('access_token')),
    c_hash: half(code),
  });
  assert.deepEqual((await flow.userinfo(answer.text('access_token'))).json, user);
});

test('of simultaneous exchanges of one code exactly one succeeds', async () => {
  const code = await flow.code(token, app);
  const body = { ...app, code, grant_type: 'authorization_code', redirect_uri: CALLBACK };
  const sent = Array.from({ length: 8 }, () =>
    site.send('update', `${OIDC}/provider/default/token`, body, ''),
  );
  const outcomes = (await sites.settle(Promise.all(sent))).map(outcome);
  assert.deepEqual(outcomes.sort(), [...Array(7).fill(USED), 'ok']);
});

test('an authorization request that is wrong gets its error and state, and no code', async () => {
  const nobody = await flow.client('nobody', { assignments: [] });
  const { index } = site.vault.core.barrier.ledger.head();
  const cases: readonly (readonly [Json, string, string?])[] = [
    [{ client_id: '' }, 'invalid_client_id'],
    [{ client_id: '../client/app' }, 'invalid_client_id'],
    [{ redirect_uri: '' }, 'invalid_request'],
    [{ redirect_uri: `${CALLBACK}/` }, 'invalid_redirect_uri'],
    [{}, 'invalid_request', 'none'],
    [native, 'unauthorized_client', 'other'],
    [{ request: 'x' }, 'request_not_supported'],
    [{ request_uri: 'x' }, 'request_uri_not_supported'],
    [{ scope: 'user' }, 'invalid_request'],
    [{ response_type: 'token' }, 'unsupported_response_type'],
    [{ nonce: 'n'.repeat(3000) }, 'invalid_request'],
    [{ max_age: 0 }, 'invalid_request'],
    [{ client_id: nobody.client_id }, 'access_denied'],
    [native, 'invalid_request'],
    [{ code_challenge: 'short' }, 'invalid_request'],
    [{ ...S256, code_challenge_method: 'S512' }, 'invalid_request'],
  ];
  for (const [more, error, provider] of cases) {
    const { status, json } = await flow.authorize(token, app, more, provider);
    assert.deepEqual([status, json['error'], json['state']], [400, error, 's'], JSON.stringify(more));
  }
  assert.match(outcome(await flow.authorize(site.keys.root, app)), /entity must be associated/);
  assert.equal((await flow.authorize('', app)).status, 403);
  assert.equal(site.vault.core.barrier.ledger.head().index, index);
});

test('only the port of a loopback redirect URI may differ', async () => {
  const uris = [
    'http://127.0.0.1:8250/cb',
    'http://localhost/cb',
    'http://[::1]/cb',
    'https://app.test:1/cb',
  ];
  const client = await flow.client('loopback', { redirect_uris: uris });
  const passes = async (uri: string) =>
    (await flow.authorize(token, client, { redirect_uri: uri })).status === 200;
  for (const uri of [
    'http://127.0.0.1/cb',
    'http://127.0.0.1:9/cb',
    'http://localhost:9/cb',
    'http://[::1]:9/cb',
  ])
    assert.ok(await passes(uri), uri);
  for (const uri of [
    'https://app.test:2/cb',
    'https://127.0.0.1:8250/cb',
    'http://127.0.0.1:9/cb?x',
    'http://127.0.0.1:9@app.test/cb',
    'http://localhost:9.app.test/cb',
  ])
    assert.ok(!(await passes(uri)), uri);
});

test('a code is spent by any authenticated attempt, and by no other', async () => {
  const second = await flow.client('second');
  const cases: readonly (readonly [Json, RegExp, spends: boolean, provider?: string])[] = [
    [{ client_secret: 'wrong' }, /^401 invalid_client/, false],
    [{ client_secret: '' }, /^401 invalid_client/, false],
    [{ grant_type: 'password' }, /^400 unsupported_grant_type/, false],
    [second, /^401 .*not authorized to use the provider/, false, 'other'],
    [second, /not issued to the client/, true],
    [{}, /not issued by the provider/, true, 'other'],
    [{ redirect_uri: 'https://app.test/other' }, /redirect_uri does not match/, true],
    [{ code_verifier: VERIFIER }, /unexpected code_verifier/, true],
  ];
  for (const [more, error, spends, provider] of cases) {
    const code = await flow.code(token, app);
    assert.match(outcome(await flow.exchange(code, app, more, provider)), error);
    assert.equal(outcome(await flow.exchange(code, app)), spends ? USED : 'ok', String(error));
  }
});

test('a code with a challenge needs its verifier', async () => {
  const exchange = async (challenge: Json, verifier: string) =>
    outcome(
      await flow.exchange(await flow.code(token, native, challenge), native, { code_verifier: verifier }),
    );
  assert.equal(await exchange(S256, VERIFIER), 'ok');
  assert.equal(await exchange({ code_challenge: VERIFIER }, VERIFIER), 'ok');
  assert.match(await exchange(S256, S256.code_challenge), /invalid code_verifier/);
  assert.match(await exchange(S256, ''), /expected code_verifier/);
});

test('an access token opens only the userinfo of its provider, and no other token opens that', async () => {
  await flow.send('sys/policy/all', { policy: 'path "*" { capabilities = ["read"] }' });
  await flow.send(`identity/group/id/${all}`, { policies: 'all' });
  const answer = await flow.tokens(token, app);
  const access = answer.text('access_token');
  for (const text of [access, access.replace('hvo_access_', 'hvb.')]) {
    assert.equal((await site.send('read', 'auth/token/lookup-self', {}, text)).status, 403);
    assert.equal((await flow.authorize(text, app)).status, 403);
  }
  assert.equal((await flow.userinfo(access, 'other')).status, 401);
  const batch = (await flow.send('auth/token/create', { type: 'batch', policies: 'all' })).text(
    'auth.client_token',
  );
  for (const other of [
    '',
    token,
    site.keys.root,
    answer.text('id_token'),
    batch.replace('hvb.', 'hvo_access_'),
  ]) {
    const refused = await flow.userinfo(other);
    assert.equal(refused.status, 401);
    assert.match(refused.headers['www-authenticate'] ?? '', /^Bearer error="invalid_token"/);
  }
});

test('codes and access tokens stop working when the user, the assignment or the client is withdrawn', async () => {
  await flow.send(`${OIDC}/assignment/staff`, { group_ids: all });
  const client = await flow.client('staff', { assignments: 'staff' });
  const access = (await flow.tokens(token, client)).text('access_token');
  const during = async (path: string, change: Json, back: Json) => {
    const code = await flow.code(token, client);
    await flow.send(path, change);
    const statuses = [(await flow.exchange(code, client)).status, (await flow.userinfo(access)).status];
    await flow.send(path, back);
    assert.equal((await flow.userinfo(access)).status, 200);
    return statuses;
  };
  const everybody = { group_ids: '*', entity_ids: '*' };
  assert.deepEqual(await during(`${OIDC}/assignment/staff`, everybody, { entity_ids: entity }), [400, 403]);
  assert.deepEqual(
    await during(`identity/entity/id/${entity}`, { disabled: true }, { disabled: false }),
    [400, 401],
  );
  const [none, any] = [{ allowed_client_ids: [] }, { allowed_client_ids: '*' }];
  assert.deepEqual(await during(`${OIDC}/provider/default`, none, any), [401, 403]);
  await site.send('delete', `${OIDC}/client/staff`);
  await flow.client('staff');
  assert.equal(outcome(await flow.userinfo(access)), '403 access_denied: client not found');
});

test('claims have the alias metadata of the login that authorized, not of a later one', async () => {
  const code = await flow.code(token, app, { scope: 'openid host' });
  await flow.logIn('b');
  const answer = await flow.exchange(code, app);
  assert.equal(claimsIn(answer.text('id_token'))['host'], 'a');
  assert.equal((await flow.userinfo(answer.text('access_token'))).at('host'), 'a');
});

test('two scopes with one claim fail the exchange, and a template that gives no JSON adds nothing', async () => {
  assert.match(
    outcome(await flow.tokens(token, app, { scope: 'openid user clash' })),
    /conflicting top-level/,
  );
  const answer = await flow.tokens(token, app, { scope: 'openid quoted user user' });
  assert.deepEqual((await flow.userinfo(answer.text('access_token'))).json, { name: 'ann', sub: entity });
});

test('max_age counts from the login, also for a new child token, and gives auth_time', async () => {
  await flow.send('sys/policy/all', { policy: 'path "auth/token/create" { capabilities = ["update"] }' });
  const fresh = await flow.logIn();
  const loggedIn = (await site.send('read', 'auth/token/lookup-self', {}, fresh.token)).at(
    'data.creation_time',
  );
  await clock.advance(20_000);
  const child = (await flow.send('auth/token/create', {}, fresh.token)).text('auth.client_token');
  for (const one of [fresh.token, child])
    assert.match(outcome(await flow.authorize(one, app, { max_age: 10 })), /^400 max_age_violation/);
  assert.equal(
    claimsIn((await flow.tokens(child, app, { max_age: 60 })).text('id_token'))['auth_time'],
    loggedIn,
  );
});

test('codes and access tokens expire, and unused codes are removed', async () => {
  const brief = await flow.client('brief', { access_token_ttl: '1m' });
  const access = (await flow.tokens(token, brief)).text('access_token');
  const code = await flow.code(token, app);
  const stored = () => site.vault.core.store.read((tx) => tx.scan(CODES, 1000));
  assert.ok((await stored()).length > 0 && (await stored()).every((key) => !key.includes(code)));
  await clock.advance(5 * 60_000);
  assert.equal(outcome(await flow.exchange(code, app)), USED);
  assert.equal((await flow.userinfo(access)).status, 401);
  await clock.advance(5 * 60_000 + 1000);
  assert.deepEqual(await stored(), []);
});
