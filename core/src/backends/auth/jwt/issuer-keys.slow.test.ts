/** Tests the cache of an issuer's public keys: fetched once, refetched for an unknown key, and rate-limited. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { claimsAt, jwtWorld } from '../../../testing/backends/jwt.ts';

async function withIssuer(config: (url: string) => object = (url) => ({ jwks_url: `${url}/keys` })) {
  const world = await jwtWorld();
  const { write, issuer } = world;
  assert.equal((await write('jwt/config', { ...config(issuer.url), default_role: 'app' })).status, 204);
  await write('jwt/role/app', { role_type: 'jwt', user_claim: 'sub', bound_subject: 'ann' });
  issuer.asked.length = 0;
  const login = async () => world.login({ jwt: await issuer.sign({ sub: 'ann' }) });
  return { ...world, login };
}

test('an issuer is configured by keys, by several key sets, or by a pasted URL', async () => {
  for (const config of [
    (url: string) => ({ jwks_url: ` ${url}/keys ` }),
    (url: string) => ({ jwks_pairs: [{ jwks_url: `${url}/keys` }] }),
    (url: string) => ({ oidc_discovery_url: url }),
    (url: string) => ({ oidc_discovery_url: `${url}/` }),
    (url: string) => ({ oidc_discovery_url: `${url}/.well-known/openid-configuration` }),
  ]) {
    const { login } = await withIssuer(config);
    const { status, errors } = await login();
    assert.deepEqual([status, errors], [200, undefined], String(config));
  }
});

test('ten minutes of logins fetch the keys once, and 20 concurrent logins share one fetch', async () => {
  const { login, issuer, env } = await withIssuer((url) => ({ oidc_discovery_url: url }));
  const answers = await Promise.all(Array.from({ length: 20 }, login));
  assert.ok(answers.every(({ status }) => status === 200));
  assert.deepEqual(issuer.asked, ['/keys'], 'the discovery document is kept from the configuration on');
  await env.clock.advance(9 * 60_000);
  await login();
  assert.equal(issuer.asked.length, 1);
  await env.clock.advance(2 * 60_000);
  assert.equal((await login()).status, 200);
  assert.deepEqual(issuer.asked.slice(1).sort(), ['/.well-known/openid-configuration', '/keys']);
});

test('a new issuer key is accepted at once, and bogus key ids cause three fetches', async () => {
  const { login, issuer, key, env, login: _, ...world } = await withIssuer();
  assert.equal((await login()).status, 200);
  await issuer.rotate('ES256', 'second');
  assert.equal((await login()).status, 200);
  const asked = issuer.asked.length;
  for (let i = 0; i < 20; i++) {
    const jwt = await key.sign(claimsAt(env.clock.now()), { kid: `invented-${i}` });
    const { status, body } = await world
      .ask('update', 'auth/jwt/login', { token: '', body: { jwt } })
      .then((answer) => ({ status: answer.status, body: answer.errors }));
    assert.deepEqual(
      [status, body],
      [400, ['error validating token: error verifying token signature: failed to verify id token signature']],
    );
  }
  assert.ok(issuer.asked.length - asked <= 3);
});

test('logins with cached keys succeed while the issuer is down or hangs', async () => {
  const { login, issuer, env, other } = await withIssuer();
  assert.equal((await login()).status, 200);
  await env.clock.advance(11 * 60_000);
  issuer.stop();
  assert.equal((await login()).status, 200);
  await env.clock.advance(2 * 60_000);
  other.answer = () => new Promise(() => undefined);
  const waiting = login();
  await env.clock.advance(5000);
  assert.equal((await waiting).status, 200);
  assert.equal((await login()).status, 200, 'the next one does not wait');
  await env.clock.advance(25 * 60 * 60_000);
  delete other.answer;
  const { status, errors } = await login();
  assert.equal(status, 500);
  assert.match(errors[0] ?? '', /fetching keys: https:\/\/issuer.test is not responding/);
});

test('an issuer that hangs blocks no other request', async () => {
  const { issuer, other, ask, write, login, env } = await withIssuer();
  other.answer = () => new Promise(() => undefined);
  const waiting = write('oidc/config', { oidc_discovery_url: issuer.url });
  const mine = await ask('read', 'auth/token/lookup-self');
  assert.equal(mine.status, 200);
  assert.equal(env.clock.sleeping() > 0, true, 'it still waits');
  await env.clock.advance(25_000);
  assert.deepEqual((await waiting).errors, ['error checking oidc discovery URL: no response within 25 s']);
  delete other.answer;
  assert.equal((await login()).status, 200);
});

test('a discovery document of another issuer is rejected', async () => {
  const { write, other, issuer } = await withIssuer();
  other.answer = async (question) =>
    issuer.answer({ ...question, url: question.url.replace('evil', 'issuer') });
  const { errors } = await write('jwt/config', { oidc_discovery_url: 'https://evil.test' });
  assert.match(errors[0] ?? '', /issuer did not match the returned issuer, expected "https:\/\/evil.test"/);
});

test('a slow issuer gets the full timeout once the cached keys are too old to use', async () => {
  const { login, issuer, env, other } = await withIssuer();
  await env.clock.advance(25 * 60 * 60_000);
  other.answer = async (question) => {
    await env.clock.advance(3000);
    return issuer.answer(question);
  };
  const { status, errors } = await login();
  assert.deepEqual([status, errors], [200, undefined]);
});
