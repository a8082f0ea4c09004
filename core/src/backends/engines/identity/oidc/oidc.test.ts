import assert from 'node:assert/strict';
import { createPublicKey, verify, type webcrypto } from 'node:crypto';
import { test } from 'node:test';
import { isRefusal } from '../../../../base/testing/refusal.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import { identityWorld, refused } from '../../../../testing/backends/identity.ts';
import { ALGORITHMS } from './named-key.ts';
import { rotateDueKeys } from './rotation.ts';

const MINUTE_MS = 60_000;
const ED = { algorithm: 'EdDSA', allowed_client_ids: '*' };
const running = new AbortController().signal;

type Jwk = webcrypto.JsonWebKey & { readonly kid: string; readonly alg: string };

async function world() {
  const made = await identityWorld();
  const { call, entity, write } = made;
  const ann = await entity('ann', { metadata: { team: 'red "1"' } });
  /** The rest of a caller is of no interest here. */
  const callerOf = (entityId: string) => ({ token: { entityId } }) as unknown as Caller;
  const tokenOf = async (role: string, entityId = ann) => {
    const { data } = await call('oidc/token/{name}', 'read', {
      path: { name: role },
      caller: callerOf(entityId),
    });
    return String(data?.['token']);
  };
  const publicKeys = async () => {
    const { bare } = await call('oidc/.well-known/keys', 'read');
    return (bare as { readonly keys: readonly Jwk[] }).keys;
  };
  const introspect = async (token: string, clientId?: string) =>
    (
      await call('oidc/introspect', 'update', {
        body: { token, ...(clientId !== undefined && { client_id: clientId }) },
      })
    ).bare;
  const key = (name: string, body: Record<string, unknown> = ED) => write('oidc/key/{name}', body, { name });
  const role = (name: string, body: Record<string, unknown>) => write('oidc/role/{name}', body, { name });
  return { ...made, ann, tokenOf, publicKeys, introspect, key, role };
}

const decoded = (part: string | undefined) => JSON.parse(Buffer.from(part ?? '', 'base64url').toString());

/** The claims of a token, checked as any service would with the published keys. */
function claimsOf(token: string, keys: readonly Jwk[]): Record<string, unknown> {
  const [head, body, tail] = token.split('.');
  const { alg, kid } = decoded(head);
  const key = keys.find((candidate) => candidate.kid === kid) ?? assert.fail('the key is not published');
  assert.equal(key.alg, alg);
  const hash = alg === 'EdDSA' ? null : `sha${alg.slice(2)}`;
  const publicKey = createPublicKey({ key, format: 'jwk' });
  const signature = Buffer.from(tail ?? '', 'base64url');
  const good = verify(
    hash,
    Buffer.from(`${head}.${body}`),
    { key: publicKey, dsaEncoding: 'ieee-p1363' },
    signature,
  );
  assert.ok(good, `a signature by ${alg}`);
  return decoded(body);
}

test('each algorithm signs verifiable tokens that identify the caller', async () => {
  const { ann, env, key, role, tokenOf, publicKeys, introspect } = await world();
  for (const algorithm of Object.keys(ALGORITHMS)) {
    await key(algorithm, { algorithm, allowed_client_ids: 'app' });
    await role(algorithm, { key: algorithm, client_id: 'app', ttl: '10m' });
    const token = await tokenOf(algorithm);
    const seconds = env.clock.now() / 1000;
    assert.deepEqual(claimsOf(token, await publicKeys()), {
      aud: 'app',
      exp: seconds + 600,
      iat: seconds,
      iss: 'http://127.0.0.1:8200/v1/identity/oidc',
      namespace: 'root',
      sub: ann,
    });
    assert.deepEqual(await introspect(token, 'app'), { active: true });
  }
});

test('a template adds claims about the entity and its groups, whatever texts they hold', async () => {
  const { ann, env, made, key, role, tokenOf, publicKeys } = await world();
  const group = await made('group', { name: 'a "b", c', member_entity_ids: ann });
  await key('k');
  const template = `{"name": {{identity.entity.name}}, "team": {{ identity.entity.metadata.team }},
    "none": {{identity.entity.metadata.none}}, "all": {{identity.entity.metadata}},
    "groups": {"names": {{identity.entity.groups.names}}, "ids": {{identity.entity.groups.ids}}},
    "login": {{identity.entity.aliases.up_1.name}}, "later": {{time.now.plus.1h30m}}, "big": 12345678901234567890,
    {{identity.entity.name}}: 1}`;
  for (const given of [template, Buffer.from(template).toString('base64').replace(/.{20}/g, '$&\r\n')]) {
    await role('r', { key: 'k', template: given });
    const token = await tokenOf('r');
    const {
      all,
      big,
      groups,
      login,
      name,
      none,
      team,
      later,
      ann: byName,
    } = claimsOf(token, await publicKeys());
    assert.deepEqual(
      { all, groups, login, name, none, team, later, byName },
      {
        all: { team: 'red "1"' },
        groups: { names: ['a "b", c'], ids: [group] },
        login: '',
        name: 'ann',
        none: '',
        team: 'red "1"',
        later: env.clock.now() / 1000 + 5400,
        byName: 1,
      },
    );
    assert.equal(typeof big, 'number');
    assert.match(
      Buffer.from(token.split('.')[1] ?? '', 'base64url').toString(),
      /"big":12345678901234567890,/,
    );
  }
});

test('no entity can name itself like a claim that services rely on', async () => {
  const { ann, write, key, role, tokenOf, publicKeys } = await world();
  await key('k');
  await role('r', { key: 'k', template: '{ {{identity.entity.name}}: "root" }' });
  await write('entity/id/{id}', { name: 'sub' }, { id: ann });
  assert.equal(claimsOf(await tokenOf('r'), await publicKeys())['sub'], ann);
});

test('a key signs only after it was published, and stays published until its tokens have ended', async () => {
  const { store, env, key, role, tokenOf, publicKeys, introspect } = await world();
  await key('k', { ...ED, rotation_period: '5m', verification_ttl: '12m' });
  await role('r', { key: 'k', ttl: '12m' });
  const first = await tokenOf('r');
  const known = await publicKeys();
  assert.equal(known.length, 2);
  await env.clock.advance(4 * MINUTE_MS);
  await rotateDueKeys(store, env, running);
  assert.deepEqual(await publicKeys(), known);
  await env.clock.advance(MINUTE_MS);
  await rotateDueKeys(store, env, running);
  const second = await tokenOf('r');
  claimsOf(second, known);
  assert.notEqual(decoded(second.split('.')[0]).kid, decoded(first.split('.')[0]).kid);
  assert.deepEqual(await introspect(first), { active: true });
  assert.equal((await publicKeys()).length, 3);
  await env.clock.advance(12 * MINUTE_MS);
  assert.equal((await publicKeys()).length, 2);
  assert.deepEqual(await introspect(first), {
    active: false,
    error: 'unable to validate the token signature',
  });
});

test("a manual rotation can set the old key's verification TTL", async () => {
  const { write, key, role, tokenOf, introspect, publicKeys } = await world();
  await key('k');
  await role('r', { key: 'k' });
  const [first, kept] = [await tokenOf('r'), await publicKeys()];
  await write('oidc/key/{name}/rotate', {}, { name: 'k' });
  assert.deepEqual(await introspect(first), { active: true });
  const second = await tokenOf('r');
  claimsOf(second, kept);
  await write('oidc/key/{name}/rotate', { verification_ttl: 0 }, { name: 'k' });
  assert.deepEqual(await introspect(second), {
    active: false,
    error: 'unable to validate the token signature',
  });
  assert.deepEqual(await introspect(first), { active: true });
  await assert.rejects(
    write('oidc/key/{name}/rotate', {}, { name: 'x' }),
    refused(/^no named key found at "x"$/),
  );
});

test('another algorithm replaces the pairs, and tokens of the old ones stay good', async () => {
  const { key, role, tokenOf, introspect } = await world();
  await key('k');
  await role('r', { key: 'k' });
  const old = await tokenOf('r');
  await key('k', { algorithm: 'ES256' });
  assert.equal(decoded((await tokenOf('r')).split('.')[0]).alg, 'ES256');
  assert.deepEqual(await introspect(old), { active: true });
});

test('the key "default" always exists, and generates its pairs for the first role', async () => {
  const { call, keys, read, role, publicKeys, tokenOf, write } = await world();
  assert.deepEqual(await keys('oidc/key'), ['default']);
  assert.deepEqual(await read('oidc/key/{name}', { name: 'default' }), {
    algorithm: 'RS256',
    allowed_client_ids: ['*'],
    rotation_period: 86_400,
    verification_ttl: 86_400,
  });
  await write('oidc/key/{name}', { algorithm: 'EdDSA' }, { name: 'default' });
  assert.deepEqual(await publicKeys(), []);
  await role('r', { key: 'default' });
  claimsOf(await tokenOf('r'), await publicKeys());
  await assert.rejects(
    call('oidc/key/{name}', 'delete', { path: { name: 'default' } }),
    refused(/^deletion of key "default" not allowed$/),
  );
});

test('introspection says what is wrong with a token', async () => {
  const { call, env, ann, entity, write, key, role, tokenOf, introspect } = await world();
  await key('k');
  await role('r', { key: 'k', client_id: 'app', ttl: '5m' });
  const token = await tokenOf('r');
  const error = async (text: string, clientId?: string) => {
    const answer = (await introspect(text, clientId)) as {
      readonly active: boolean;
      readonly error?: string;
    };
    assert.equal(answer.active, answer.error === undefined);
    return answer.error;
  };
  const claims = 'error validating claims: go-jose/go-jose/jwt: validation failed, ';
  assert.equal(await error(token), undefined);
  assert.match((await error('')) ?? '', /must have three parts$/);
  assert.match((await error('a.b.c')) ?? '', /^error parsing token/);
  const [head, , tail] = token.split('.');
  const forged = Buffer.from(JSON.stringify({ sub: 'root' })).toString('base64url');
  assert.equal(await error(`${head}.${forged}.${tail}`), 'unable to validate the token signature');
  assert.equal(await error(token, 'other'), `${claims}invalid audience claim (aud)`);
  await write('oidc/config', { issuer: 'https://vault.example.com' });
  assert.equal(await error(token), `${claims}invalid issuer claim (iss)`);
  await write('oidc/config', { issuer: '' });
  await write('entity/id/{id}', { disabled: true }, { id: ann });
  assert.equal(await error(token), 'entity is disabled');
  await write('entity/id/{id}', { disabled: false }, { id: ann });
  const bob = await entity('bob');
  await write('entity/merge', { to_entity_id: bob, from_entity_ids: ann });
  assert.equal(await error(token), undefined);
  await call('entity/id/{id}', 'delete', { path: { id: bob } });
  assert.equal(await error(token), 'entity was not found');
  await env.clock.advance(6 * MINUTE_MS + 1000);
  assert.equal(await error(token), `${claims}token is expired (exp)`);
});

test('discovery names the issuer: the address that was set, else that of the cluster', async () => {
  const { call, read, write } = await world();
  const discovered = async () =>
    (await call('oidc/.well-known/openid-configuration', 'read')).bare as Record<string, unknown>;
  assert.equal((await discovered())['issuer'], 'http://127.0.0.1:8200/v1/identity/oidc');
  const answer = await call('oidc/config', 'update', {
    body: { issuer: ' https://vault.example.com:8200/\n' },
  });
  assert.match(answer.warnings?.[0] ?? '', /^If "issuer" is set explicitly/);
  assert.deepEqual(await read('oidc/config', {}), { issuer: 'https://vault.example.com:8200' });
  const { issuer, jwks_uri: keys } = await discovered();
  assert.deepEqual([issuer, keys], [`${issuer}`, `${issuer}/.well-known/keys`]);
  assert.equal(issuer, 'https://vault.example.com:8200/v1/identity/oidc');
  for (const wrong of [
    'vault.example.com',
    'ftp://a',
    'https://a/b',
    'https://a?b',
    'https://u@a',
    'https://a:b',
  ]) {
    await assert.rejects(write('oidc/config', { issuer: wrong }), refused(/^invalid issuer/), wrong);
  }
});

test('a node that takes over keeps the issuer that services know, until another is set', async () => {
  const { ann, call, key, role } = await world();
  const here = { node: 'a', apiAddress: 'https://a.test' };
  const there = { node: 'b', apiAddress: 'https://b.test' };
  await key('k');
  await role('r', { key: 'k' });
  const caller = { token: { entityId: ann } } as unknown as Caller;
  const issued = async (at: typeof here) => {
    const { data } = await call('oidc/token/{name}', 'read', { path: { name: 'r' }, caller, at });
    const token = String(data?.['token']);
    const { issuer } = (await call('oidc/.well-known/openid-configuration', 'read', { at })).bare as {
      readonly issuer: string;
    };
    assert.equal(decoded(token.split('.')[1])['iss'], issuer);
    return { token, issuer };
  };
  const warnings = async (at: typeof here) => (await call('oidc/config', 'read', { at })).warnings;
  const before = await issued(here);
  assert.equal(before.issuer, 'https://a.test/v1/identity/oidc');
  assert.equal((await issued(there)).issuer, before.issuer);
  const introspected = await call('oidc/introspect', 'update', {
    body: { token: before.token },
    at: there,
  });
  assert.deepEqual(introspected.bare, { active: true });
  assert.equal(await warnings(here), undefined);
  assert.match((await warnings(there))?.[0] ?? '', /^Tokens name https:\/\/a\.test as their issuer/);
  const renamed = { ...here, apiAddress: 'https://new.test' };
  assert.equal((await issued(renamed)).issuer, 'https://new.test/v1/identity/oidc');
  assert.equal((await issued(there)).issuer, 'https://new.test/v1/identity/oidc');
  await call('oidc/config', 'update', { body: { issuer: '' }, at: there });
  assert.equal((await issued(there)).issuer, 'https://b.test/v1/identity/oidc');
});

test('invalid keys and roles are refused and change nothing', async () => {
  const { store, call, keys, key, role } = await world();
  await key('k');
  await key('short', { ...ED, rotation_period: '1m', verification_ttl: '5m' });
  await role('r', { key: 'k' });
  const before = store.dump();
  for (const [body, message] of [
    [{ rotation_period: '59s' }, /^rotation_period must be at least one minute$/],
    [{ rotation_period: '1m', verification_ttl: '11m' }, /^verification_ttl cannot be longer than 10x/],
    [{ verification_ttl: -1 }, /"verification_ttl": cannot provide negative value '-1'$/],
    [{ algorithm: 'HS256' }, /^unknown signing algorithm "HS256"$/],
    [{ algorithm: 'toString' }, /^unknown signing algorithm "toString"$/],
    [
      { verification_ttl: '1h' },
      /^unable to update key "k" .* roles with a token ttl greater than 3600 seconds$/,
    ],
  ] as const) {
    await assert.rejects(key('k', body), refused(message), JSON.stringify(body));
  }
  for (const [body, message] of [
    [{}, /^the key parameter is required$/],
    [{ key: 'x' }, /^cannot find key "x"$/],
    [{ key: 'short', ttl: '6m' }, /^a role's token ttl cannot be longer than the verification_ttl/],
    [{ key: 'k', ttl: -1 }, /"ttl": cannot provide negative value '-1'$/],
    [{ key: 'k', template: '{"a": {{' }, /^error parsing template: unbalanced templating characters$/],
    [
      { key: 'k', template: '{"a": {{identity.entity.x}}}' },
      /^error parsing template: no value could be found/,
    ],
    [
      { key: 'k', template: '{"a": {{identity.groups.ids.x.name}}}' },
      /^error parsing template: .* no groups/,
    ],
    [{ key: 'k', template: '{"a": {{identity.entity.aliases.x}}}' }, /invalid alias selector$/],
    [{ key: 'k', template: '{"a": {{time.then}}}' }, /invalid time selector "then"$/],
    [{ key: 'k', template: '{"a": {{time.now.plus}}}' }, /missing time operand$/],
    [{ key: 'k', template: '{"a": {{time.now.plus.x}}}' }, /invalid duration: "x"$/],
    [{ key: 'k', template: '{"a": {{time.now.times.1h}}}' }, /invalid time operator "times"$/],
    [{ key: 'k', template: '{"a": "{{identity.entity.name}}"}' }, /^error parsing template JSON: /],
    [{ key: 'k', template: '[1]' }, /^error parsing template JSON: a template is a JSON object/],
    [{ key: 'k', template: '{"iss": 1}' }, /^top level key "iss" not allowed\. Restricted keys: iat, aud, /],
  ] as const) {
    await assert.rejects(role('new', body), refused(message), JSON.stringify(body));
  }
  await assert.rejects(
    call('oidc/key/{name}', 'delete', { path: { name: 'k' } }),
    refused(/^unable to delete key "k" because it is currently referenced by these roles: r$/),
  );
  for (const name of ['a-', '.a', 'a b', 'ü', '']) {
    for (const write of [key(name), role(name, { key: 'k' })]) {
      await assert.rejects(write, isRefusal(404), name);
    }
  }
  assert.deepEqual(store.dump(), before);
  await role('r', { key: 'short', ttl: '1m' });
  await call('oidc/key/{name}', 'delete', { path: { name: 'k' } });
  await call('oidc/role/{name}', 'delete', { path: { name: 'r' } });
  await call('oidc/key/{name}', 'delete', { path: { name: 'short' } });
  assert.deepEqual([await keys('oidc/key'), await keys('oidc/role')], [['default'], []]);
});

test('tokens are issued only for callers with an entity, by roles that their key allows', async () => {
  const { key, role, tokenOf, entity, write } = await world();
  await key('k', { ...ED, allowed_client_ids: 'app' });
  await role('r', { key: 'k', client_id: 'other' });
  await assert.rejects(tokenOf('x'), refused(/^role "x" not found$/));
  await assert.rejects(tokenOf('r'), refused(/^the key "k" does not list the client ID of the role "r"/));
  await role('r', { client_id: 'app' });
  await assert.rejects(tokenOf('r', ''), refused(/^no entity associated with the request's token$/));
  const bob = await entity('bob');
  await write('entity/id/{id}', { disabled: true }, { id: bob });
  await assert.rejects(tokenOf('r', bob), isRefusal(403));
});
