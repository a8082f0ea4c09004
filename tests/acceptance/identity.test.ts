/** Entities, group memberships and identity tokens survive a promotion. */
import assert from 'node:assert/strict';
import { createPublicKey, generateKeyPairSync, verify, type webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { failOver, type Site, startPair } from '../../tools/cluster/builder.ts';
import { signJwt } from '../../tools/cluster/jwt.ts';

type Jwk = webcrypto.JsonWebKey & { readonly kid: string };

/** Whether one of `keys` signed the token, checked as a service would. */
function signedBy(token: string, keys: readonly Jwk[]): boolean {
  const [head = '', body = '', tail = ''] = token.split('.');
  const { kid } = JSON.parse(Buffer.from(head, 'base64url').toString());
  const key = keys.find((candidate) => candidate.kid === kid);
  if (key === undefined) return false;
  const publicKey = { key: createPublicKey({ key, format: 'jwk' }), dsaEncoding: 'ieee-p1363' } as const;
  return verify('sha256', Buffer.from(`${head}.${body}`), publicKey, Buffer.from(tail, 'base64url'));
}

function issuerOf(token: string): unknown {
  return JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()).iss;
}

async function publishedKeys(site: Site): Promise<readonly Jwk[]> {
  const answer = await site.call('GET', 'identity/oidc/.well-known/keys', undefined, { token: '' });
  assert.equal(answer.status, 200);
  return answer.json.keys;
}

test('entities, groups, their policies and the keys of identity tokens survive a promotion', async (t) => {
  const { a, b } = await startPair(t);
  await a.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await a.must('POST', 'auth/userpass/users/ann', { password: 'x' });
  const rule = 'path "identity/oidc/*" { capabilities = ["read"] }';
  await a.must('POST', 'sys/policy/ask', { policy: rule });
  const login = (site: Site) =>
    site.must('POST', 'auth/userpass/login/ann', { password: 'x' }, { token: '' });
  const { entity_id: entity } = (await login(a)).auth;
  const group = { name: 'team', policies: 'ask', member_entity_ids: [entity] };
  await a.must('POST', 'identity/group', group);
  await a.must('POST', 'identity/oidc/key/app', { algorithm: 'ES256', allowed_client_ids: '*' });
  await a.must('POST', 'identity/oidc/role/app', { key: 'app', client_id: 'app' });
  const { client_token: token } = (await login(a)).auth;
  const before = (await a.read('identity/oidc/token/app', token)).token;
  const known = await publishedKeys(a);
  assert.ok(signedBy(before, known));
  await failOver(a, b);

  const self = await b.read('auth/token/lookup-self', token);
  assert.deepEqual([self.entity_id, self.identity_policies], [entity, ['ask']]);
  assert.deepEqual((await login(b)).auth.identity_policies, ['ask']);
  assert.ok(signedBy(before, await publishedKeys(b)), 'the new primary publishes the old keys');
  const after = (await b.read('identity/oidc/token/app', token)).token;
  assert.ok(signedBy(after, known), 'services go on with the keys that they know');
  assert.equal(issuerOf(after), issuerOf(before), 'services look for the issuer that they know');
  for (const shown of [before, after]) {
    const { json } = await b.call('POST', 'identity/oidc/introspect', { token: shown, client_id: 'app' });
    assert.deepEqual(json, { active: true });
  }
  await b.must('POST', 'identity/oidc/key/app/rotate', {});
  const rotated = (await b.read('identity/oidc/token/app', token)).token;
  assert.ok(signedBy(rotated, known), 'the next key was published before the promotion');
});

/** An issuer whose tokens say who is in which groups. */
function issuer() {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    pem: publicKey.export({ type: 'spki', format: 'pem' }),
    token(sub: string, groups: readonly string[]): string {
      const iat = Math.floor(Date.now() / 1000);
      return signJwt({ alg: 'ES256' }, { aud: 'app', exp: iat + 600, groups, iat, sub }, privateKey);
    },
  };
}

test('logins add users to external groups and renewals keep them there, before and after a promotion', async (t) => {
  const { a, b } = await startPair(t);
  const people = issuer();
  await a.must('POST', 'sys/auth/jwt', { type: 'jwt' });
  await a.must('POST', 'auth/jwt/config', { jwt_validation_pubkeys: people.pem });
  const role = { role_type: 'jwt', user_claim: 'sub', groups_claim: 'groups', bound_audiences: 'app' };
  await a.must('POST', 'auth/jwt/role/app', role);
  const { accessor } = await a.read('sys/auth/jwt');
  for (const name of ['dev', 'ops']) {
    const group = { name, type: 'external', policies: name, metadata: { folder: name } };
    const { id } = (await a.must('POST', 'identity/group', group)).data;
    await a.must('POST', 'identity/group-alias', { name, mount_accessor: accessor, canonical_id: id });
  }
  const place = '{{identity.groups.names.dev.metadata.folder}}';
  const rule = `path "secret/data/${place}/*" { capabilities = ["read"] }`;
  await a.must('POST', 'sys/policy/dev', { policy: rule });
  await a.must('POST', 'secret/data/dev/x', { data: { a: 1 } });
  const login = async (site: Site, ...groups: readonly string[]) => {
    const body = { role: 'app', jwt: people.token('ann', groups) };
    return site.logIn('auth/jwt/login', body);
  };
  const status = (site: Site, token: string) => site.statusOf('secret/data/dev/x', token);

  const first = await login(a, 'dev', 'ops', 'a group that nobody knows here');
  assert.deepEqual(first.identity_policies, ['dev', 'ops']);
  assert.equal(await status(a, first.client_token), 200);
  assert.deepEqual((await login(a, 'ops')).identity_policies, ['ops']);
  assert.equal(await status(a, first.client_token), 403);
  await failOver(a, b);

  const token = first.client_token;
  assert.equal(await status(b, token), 403);
  const renewed = await b.must('POST', 'auth/token/renew-self', {}, { token });
  assert.deepEqual(renewed.auth.identity_policies, ['ops']);
  assert.equal(await status(b, token), 403);
  await login(b, 'dev');
  assert.equal(await status(b, token), 200);
  assert.equal((await login(b)).identity_policies, undefined);
  assert.equal(await status(b, token), 403);
});
