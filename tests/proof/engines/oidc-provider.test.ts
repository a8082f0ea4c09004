/** Real relying parties of the OIDC provider: openid-client from npm, and the oidc auth method. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as openid from 'openid-client';
import {
  failOver,
  joinPerformanceSet,
  type Site,
  startPair,
  startSite,
} from '../../../tools/cluster/builder.ts';
import { expectExit } from '../../../tools/cluster/cli.ts';

const OIDC = 'identity/oidc';
const CALLBACK = 'http://127.0.0.1:8250/oidc/callback';
const OPEN = { token: '' };

type Credentials = { readonly client_id: string; readonly client_secret: string };

/** Ann, a scope with her name, and a confidential client. */
async function setUp(site: Site): Promise<Credentials> {
  await site.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await site.must('POST', 'auth/userpass/users/ann', { password: 'x' });
  await site.must('POST', `identity/entity/id/${(await logIn(site)).entity_id}`, { name: 'ann' });
  await site.must('POST', `${OIDC}/scope/user`, { template: '{"name": {{identity.entity.name}}}' });
  await site.must('POST', `${OIDC}/provider/default`, { scopes_supported: 'user' });
  return addClient(site, 'app');
}

async function addClient(site: Site, name: string, settings: object = {}): Promise<Credentials> {
  const usual = { redirect_uris: CALLBACK, assignments: 'allow_all' };
  await site.must('POST', `${OIDC}/client/${name}`, { ...usual, ...settings });
  return site.read(`${OIDC}/client/${name}`);
}

async function logIn(site: Site): Promise<{ readonly client_token: string; readonly entity_id: string }> {
  return (await site.must('POST', 'auth/userpass/login/ann', { password: 'x' }, OPEN)).auth;
}

/** What the Web UI does with the address that an application sends a browser to. */
async function visit(site: Site, address: URL): Promise<URL> {
  const path = address.pathname.replace('/ui/vault/', '') + address.search;
  const answer = await site.must('GET', path, undefined, { token: (await logIn(site)).client_token });
  return new URL(`${CALLBACK}?${new URLSearchParams(answer)}`);
}

/** An application whose requests reach whichever site `serving` gives, as they would by DNS. */
async function relyingParty(serving: () => Site, clientId: string, auth: openid.ClientAuth) {
  const send: openid.CustomFetch = async (url, { method, headers, body }) => {
    const path = new URL(url).pathname;
    const answer = await serving().call(method, path, body?.toString(), { ...OPEN, headers });
    const received = Object.entries(answer.headers).map(([name, value]) => [name, String(value)]);
    return new Response(answer.text, { status: answer.status, headers: Object.fromEntries(received) });
  };
  const issuer = new URL(`${serving().node.address}/v1/${OIDC}/provider/default`);
  const options = { [openid.customFetch]: send, execute: [openid.enableNonRepudiationChecks] };
  const config = await openid.discovery(issuer, clientId, undefined, auth, options);
  /** Returns the exchange of a new code. */
  const begin = async () => {
    const [verifier, state, nonce] = [openid.randomPKCECodeVerifier(), 'a b&c', openid.randomNonce()];
    const address = openid.buildAuthorizationUrl(config, {
      ...{ redirect_uri: CALLBACK, scope: 'openid user', state, nonce, max_age: '300' },
      code_challenge: await openid.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
    });
    const returned = await visit(serving(), address);
    const checks = { pkceCodeVerifier: verifier, expectedState: state, expectedNonce: nonce, maxAge: 300 };
    return () => openid.authorizationCodeGrant(config, returned, checks);
  };
  const expectLogin = async () => {
    const tokens = await (await begin())();
    const { sub = '', name } = tokens.claims() ?? { name: '' };
    assert.equal(name, 'ann');
    assert.deepEqual(await openid.fetchUserInfo(config, tokens.access_token, sub), { name, sub });
    return tokens;
  };
  return { config, begin, expectLogin };
}

test('openid-client and the oidc auth method log in on request workers, and no secret is logged', async (t) => {
  const site = await startSite(t, 'provider', { extraConfig: 'request_workers = 2' });
  const auditFile = await site.auditToFile();
  const { client_id: id, client_secret: secret } = await setUp(site);
  const native = await addClient(site, 'native', { client_type: 'public' });
  const basic = await relyingParty(() => site, id, openid.ClientSecretBasic(secret));
  const tokens = await basic.expectLogin();
  await (await relyingParty(() => site, id, openid.ClientSecretPost(secret))).expectLogin();
  await (await relyingParty(() => site, native.client_id, openid.None())).expectLogin();

  const wrong = await relyingParty(() => site, id, openid.ClientSecretBasic(`${secret}x`));
  await assert.rejects(wrong.expectLogin(), { status: 401, cause: [{ scheme: 'basic', parameters: {} }] });
  await assert.rejects(openid.fetchUserInfo(basic.config, site.rootToken, 'ann'), { status: 401 });
  const exchange = await basic.begin();
  const results = await Promise.allSettled(Array.from({ length: 12 }, exchange));
  assert.deepEqual(results.map((one) => (one.status === 'fulfilled' ? 'ok' : one.reason.error)).sort(), [
    ...Array(11).fill('invalid_grant'),
    'ok',
  ]);

  await site.must('POST', 'sys/auth/oidc', { type: 'oidc' });
  await site.must('POST', 'auth/oidc/config', {
    oidc_discovery_url: basic.config.serverMetadata().issuer,
    oidc_discovery_ca_pem: readFileSync(site.node.tls.caFile, 'utf8'),
    ...{ oidc_client_id: id, oidc_client_secret: secret, default_role: 'staff' },
  });
  const role = { user_claim: 'name', oidc_scopes: 'user', allowed_redirect_uris: CALLBACK };
  await site.must('POST', 'auth/oidc/role/staff', role);
  const { data } = await site.must('POST', 'auth/oidc/oidc/auth_url', { redirect_uri: CALLBACK }, OPEN);
  const { search } = await visit(site, new URL(data.auth_url));
  const { auth } = await site.must('GET', `auth/oidc/oidc/callback${search}`, undefined, OPEN);
  const self = await site.must('GET', 'auth/token/lookup-self', undefined, { token: auth.client_token });
  assert.equal(self.data.display_name, 'oidc-ann');

  const logged = readFileSync(auditFile, 'utf8') + readFileSync(site.node.logFile, 'utf8');
  assert.match(logged, /provider\/default\/token/);
  const code = new URLSearchParams(search).get('code') ?? '';
  for (const hidden of [secret.slice(-40), btoa(id).slice(0, 40), tokens.access_token, tokens.id_token, code])
    assert.ok(hidden && !logged.includes(hidden));
});

test('an application keeps working through a promotion, and no code from before it is accepted', async (t) => {
  const { a, b } = await startPair(t);
  const { client_id: id, client_secret: secret } = await setUp(a);
  let serving = a;
  const app = await relyingParty(() => serving, id, openid.ClientSecretBasic(secret));
  const tokens = await app.expectLogin();
  const exchange = await app.begin();
  await failOver(a, b);
  serving = b;
  await assert.rejects(exchange(), { error: 'invalid_grant' });
  const user = await openid.fetchUserInfo(app.config, tokens.access_token, tokens.claims()?.sub ?? '');
  assert.equal(user.name, 'ann');
  await app.expectLogin();
});

test('an imported client keeps its credentials, and logs in on a performance secondary too', async (t) => {
  const [source, primary, secondary] = await Promise.all([
    startSite(t, 'source'),
    startSite(t, 'eu'),
    startSite(t, 'us'),
  ]);
  const { client_id: id, client_secret: secret } = await setUp(source);
  await source.must('POST', `${OIDC}/provider/pinned`, { issuer: 'https://id.test' });
  const from = [`-source-address=${source.node.address}`, `-source-ca-cert=${source.node.tls.caFile}`];
  const env = { VAULT_SOURCE_TOKEN: source.rootToken };
  expectExit(await primary.cli(['operator', 'import', ...from], { env }));
  assert.match((await primary.read(`${OIDC}/provider/pinned`)).issuer, /^https:\/\/id\.test\/v1/);
  await primary.must('POST', 'auth/userpass/users/ann/password', { password: 'x' });
  await (await relyingParty(() => primary, id, openid.ClientSecretPost(secret))).expectLogin();

  await joinPerformanceSet(primary, secondary);
  await primary.node.stop('SIGKILL');
  await (await relyingParty(() => secondary, id, openid.ClientSecretBasic(secret))).expectLogin();
});
