/** Logins by an issuer of tokens and by Kubernetes at real servers, before and after a promotion. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CLIENT, signer, testIssuer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { failOver, type Site, startPair, startSite } from '../../tools/cluster/builder.ts';
import { serveOutside } from './outside.ts';

const OPEN = { token: '' };
const HERE = 'http://localhost:8250/oidc/callback';

/** A mount of each type with a role `app`, and what logs in there. */
async function setUp(t: Parameters<typeof serveOutside>[0], site: Site) {
  const { server: issuer, caPem } = await serveOutside(t, (url) => testIssuer(nodeCrypto(), url, Date.now));
  const api = await serveOutside(t, (url) => testApiServer(url));
  api.server.accounts.set('u1', { namespace: 'team', name: 'app' });
  for (const type of ['jwt', 'oidc', 'kubernetes']) await site.must('POST', `sys/auth/${type}`, { type });
  const found = { oidc_discovery_url: `${issuer.url}/`, oidc_discovery_ca_pem: caPem.replaceAll('\n', ' ') };
  await site.must('POST', 'auth/jwt/config', { ...found, default_role: 'app' });
  await site.must('POST', 'auth/jwt/role/app', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'app',
  });
  await site.must('POST', 'auth/oidc/config', {
    ...found,
    oidc_client_id: CLIENT.id,
    oidc_client_secret: CLIENT.secret,
    default_role: 'app',
  });
  await site.must('POST', 'auth/oidc/role/app', { user_claim: 'sub', allowed_redirect_uris: HERE });
  await site.must('POST', 'auth/kubernetes/config', {
    kubernetes_host: api.server.url,
    kubernetes_ca_cert: api.caPem,
    disable_local_ca_jwt: true,
  });
  const bound = { bound_service_account_names: 'app', bound_service_account_namespaces: 'team' };
  await site.must('POST', 'auth/kubernetes/role/app', bound);

  const pods = await signer(nodeCrypto(), 'ES256');
  const account = { namespace: 'team', serviceaccount: { name: 'app', uid: 'u1' } };
  const pod = await pods.sign({ aud: ['api'], 'kubernetes.io': account });
  return {
    issuer,
    async byToken(at: Site) {
      const jwt = await issuer.sign({ sub: 'ann', aud: 'app' });
      return at.call('POST', 'auth/jwt/login', { jwt }, OPEN);
    },
    byPod: (at: Site) => at.call('POST', 'auth/kubernetes/login', { role: 'app', jwt: pod }, OPEN),
    /** The address of the issuer for a browser that logs in at `at`. */
    async begin(at: Site): Promise<string> {
      const { data } = await at.must('POST', 'auth/oidc/oidc/auth_url', { redirect_uri: HERE }, OPEN);
      return data.auth_url;
    },
    end(at: Site, address: string) {
      const { code, state } = issuer.logIn(address, { sub: 'ann' });
      const query = new URLSearchParams({ code, state });
      return at.call('GET', `auth/oidc/oidc/callback?${query}`, undefined, OPEN);
    },
  };
}

test('programs log in by token, users by browser and pods by Kubernetes, and a dead issuer blocks no other request', async (t) => {
  const site = await startSite(t, 'jwt');
  const { byToken, byPod, begin, end, issuer } = await setUp(t, site);
  for (const { status, text, json } of [
    await byToken(site),
    await byPod(site),
    await end(site, await begin(site)),
  ]) {
    assert.equal(status, 200, text);
    const data = await site.read('auth/token/lookup-self', json.auth.client_token);
    assert.equal(data.meta.role, 'app');
  }
  issuer.stop();
  assert.equal((await byToken(site)).status, 200, 'its keys are known');
  const refused = await site.call('POST', 'auth/jwt/config', { oidc_discovery_url: issuer.url });
  assert.equal(refused.status, 400);
  assert.match(
    refused.json.errors[0],
    /^error checking oidc discovery URL: 127\.0\.0\.1:\d+ is not responding/,
  );
});

test('an issuer that takes calls and never answers holds up neither other logins nor a seal', async (t) => {
  const site = await startSite(t, 'silent');
  const { byToken } = await setUp(t, site);
  const { caPem, server: silent } = await serveOutside(t, (url) => {
    const asked = Promise.withResolvers<void>();
    const answer = () => {
      asked.resolve();
      return new Promise<never>(() => undefined);
    };
    return { url, asked: asked.promise, answer };
  });
  const config = { oidc_discovery_url: silent.url, oidc_discovery_ca_pem: caPem };
  const waiting = site.call('POST', 'auth/oidc/config', config);
  await silent.asked;
  assert.equal((await byToken(site)).status, 200);
  await site.must('POST', 'sys/seal');
  const { status, json } = await waiting;
  assert.deepEqual([status, json.errors], [503, ['this node is changing its role; try again']]);
});

test('logins and their tokens survive a promotion, and browser logins in progress start again', async (t) => {
  const { a, b } = await startPair(t);
  const { byToken, byPod, begin, end } = await setUp(t, a);
  const { client_token: token } = (await byToken(a)).json.auth;
  const under = await begin(a);
  await failOver(a, b);

  const renewed = await b.must('POST', 'auth/token/renew-self', {}, { token });
  assert.equal(renewed.auth.metadata.role, 'app');
  assert.deepEqual([(await byToken(b)).status, (await byPod(b)).status], [200, 200]);
  const lost = await end(b, under);
  assert.equal(lost.status, 400);
  assert.match(
    lost.json.errors[0],
    /expires after 10 minutes or when the server restarts or fails over: start it again/,
  );
  assert.equal((await end(b, await begin(b))).status, 200);
});
