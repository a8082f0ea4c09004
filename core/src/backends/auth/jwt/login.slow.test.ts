/** Tests JWT logins: which tokens are accepted, for how long, and how their claims are mapped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBase64Url, utf8 } from '../../../base/bytes.ts';
import { exactNumber } from '../../../base/json.ts';
import { claimsAt, jwtWorld } from '../../../testing/backends/jwt.ts';
import { type Algorithm, signer } from '../jose/testing/issuer.ts';

const ROLE = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'app' };

async function withStaticKey(role: object = {}) {
  const world = await jwtWorld();
  const { write, key, env } = world;
  const config = { jwt_validation_pubkeys: key.pem, bound_issuer: 'me', default_role: 'App' };
  assert.equal((await write('jwt/config', config)).status, 204);
  assert.equal((await write('jwt/role/app', { ...ROLE, ...role })).status, 204);
  const good = (more: object = {}) => key.sign(claimsAt(env.clock.now(), { ...more }));
  return { ...world, good };
}

test('a signed token gives what the role says, with its claims as metadata and groups', async () => {
  const { login, good, ask } = await withStaticKey({
    token_policies: 'one',
    ttl: '20m',
    claim_mappings: { team: 'squad', '/org/unit': 'unit' },
    groups_claim: 'groups',
    user_claim: '/person/name',
    user_claim_json_pointer: true,
  });
  const claims = { team: 'blue', org: { unit: 'x' }, groups: ['g', ''], person: { name: 'ann' } };
  const { status, auth } = await login({ jwt: await good(claims) });
  assert.equal(status, 200);
  assert.deepEqual(
    [auth['policies'], auth['lease_duration'], auth['metadata']],
    [['default', 'one'], 1200, { role: 'app', squad: 'blue', unit: 'x' }],
  );
  const { data } = await ask('read', 'auth/token/lookup-self', { token: String(auth['client_token']) });
  assert.deepEqual([data['display_name'], data['path']], ['jwt-ann', 'auth/jwt/login']);
});

test('tokens pasted with line ends, spaces or quotes mean the same as clean ones', async () => {
  const { login, good } = await withStaticKey();
  const jwt = await good();
  for (const pasted of [` ${jwt}\n`, `"${jwt}"`, `${jwt.slice(0, 40)}\r\n${jwt.slice(40)}`]) {
    assert.equal(
      (await login({ role: 'APP', jwt: pasted })).status,
      200,
      JSON.stringify(pasted.slice(0, 45)),
    );
  }
});

test('a login with missing input is told what is missing', async () => {
  const { login, good, write, ask } = await withStaticKey();
  await write('jwt/role/browser', {
    user_claim: 'sub',
    allowed_redirect_uris: 'http://localhost/oidc/callback',
  });
  const unsigned = 'error validating token: error verifying token signature';
  for (const [body, text] of [
    [{ role: 'none', jwt: 'x' }, 'role "none" could not be found'],
    [{ role: 'a/../b', jwt: 'x' }, 'role "a/../b" could not be found'],
    [{}, 'missing token'],
    [{ role: 'browser', jwt: 'x' }, 'role with oidc role_type is not allowed'],
    [{ jwt: 'x' }, `${unsigned}: compact JWS format must have three parts`],
    [{ jwt: 'a.b.c' }, `${unsigned}: the header is not a JSON object in base64url`],
    [{ jwt: 'x'.repeat(2_000_000) }, `${unsigned}: the token is longer than 1048576 bytes`],
    [
      { jwt: `${(await good()).slice(0, -6)}AAAAAA` },
      `${unsigned}: no known key successfully validated the token signature`,
    ],
  ] as const) {
    const { status, errors } = await login(body);
    assert.deepEqual([status, errors], [400, [text]]);
  }
  await ask('delete', 'sys/auth/jwt');
  await ask('update', 'sys/auth/jwt', { body: { type: 'jwt' } });
  assert.deepEqual((await login({ jwt: 'x' })).errors, ['could not load configuration']);
});

test('every asymmetric algorithm works, and no other', async () => {
  const { login, write, env } = await withStaticKey();
  const claims = claimsAt(env.clock.now());
  for (const algorithm of ['RS256', 'PS384', 'ES256', 'ES512', 'EdDSA'] satisfies Algorithm[]) {
    const key = await signer(env.crypto, algorithm);
    await write('jwt/config', { jwt_validation_pubkeys: [key.pem], default_role: 'app' });
    const jwt = await key.sign(claims);
    assert.equal((await login({ jwt })).status, 200, algorithm);
    const [, payload] = jwt.split('.');
    const mac = (head: string) => env.crypto.macKey(utf8(key.pem)).mac(utf8(`${head}.${payload}`));
    for (const alg of ['none', 'HS256', 'RS256x']) {
      const head = toBase64Url(utf8(JSON.stringify({ alg })));
      for (const signature of ['', toBase64Url(mac(head))]) {
        assert.equal((await login({ jwt: `${head}.${payload}.${signature}` })).status, 400, alg);
      }
    }
    await write('jwt/config', { jwt_validation_pubkeys: [key.pem], jwt_supported_algs: 'RS512' });
    assert.match(
      String((await login({ role: 'app', jwt })).errors),
      /token signed with unexpected algorithm/,
    );
  }
});

test('a token is validated by issuer, audience, subject and validity period', async () => {
  const { login, good, env } = await withStaticKey({ bound_subject: 'ann' });
  const now = Math.trunc(env.clock.now() / 1000);
  const wrong = (reason: string) => `error validating token: ${reason}`;
  for (const [claims, text] of [
    [{ iss: 'other' }, wrong('invalid issuer (iss) claim')],
    [{ sub: 'bob' }, wrong('invalid subject (sub) claim')],
    [{ sub: 5 }, wrong('the sub claim is not a string')],
    [{ exp: 'x' }, wrong('the exp claim is not a number')],
    [{ exp: now - 61 }, wrong('invalid expiration time (exp) claim: token is expired')],
    [{ nbf: now + 61 }, wrong('invalid not before (nbf) claim: token not yet valid')],
    [{ nbf: now, iat: now + 61 }, wrong('invalid issued at (iat) claim: token issued in the future')],
    [{ iat: now - 211, exp: undefined }, wrong('invalid expiration time (exp) claim: token is expired')],
    [
      { iat: undefined, exp: undefined },
      wrong('no issued at (iat), not before (nbf), or expiration time (exp) claims in token'),
    ],
    [
      { aud: ['x', 'y'] },
      wrong('invalid audience (aud) claim: audience claim does not match any expected audience'),
    ],
  ] as const) {
    assert.deepEqual((await login({ jwt: await good(claims) })).errors, [text], JSON.stringify(claims));
  }
  for (const claims of [
    { exp: now - 60 },
    { nbf: now + 60 },
    { iat: now - 210, exp: undefined },
    { aud: ['x', 'app'] },
  ]) {
    assert.equal((await login({ jwt: await good(claims) })).status, 200, JSON.stringify(claims));
  }
});

test("a role's leeways widen or disable the tolerated clock skew", async () => {
  const { login, good, env } = await withStaticKey({ clock_skew_leeway: -1, expiration_leeway: '10m' });
  const now = Math.trunc(env.clock.now() / 1000);
  assert.equal((await login({ jwt: await good({ exp: now - 1 }) })).status, 400);
  assert.equal((await login({ jwt: await good({ iat: now - 599, exp: undefined }) })).status, 200);
  assert.equal((await login({ jwt: await good({ iat: now - 601, exp: undefined }) })).status, 400);
});

test('a token with an audience logs in only through a role that names it', async () => {
  const { login, good } = await withStaticKey({ bound_audiences: '', bound_subject: 'ann' });
  const expected = 'audience claim found in JWT but no audiences bound to the role';
  assert.deepEqual((await login({ jwt: await good() })).errors, [expected]);
  assert.equal((await login({ jwt: await good({ aud: undefined }) })).status, 200);
});

test('bound claims are compared by value, in lists, by pointers and by globs', async () => {
  const { login, good, write } = await withStaticKey();
  const bound = { count: 1, admin: [true, 'yes'], '/deep/er': 'x', teams: ['a', 'b'] };
  await write('jwt/role/app', { ...ROLE, bound_claims: bound });
  const fits = { count: 1, admin: true, deep: { er: 'x' }, teams: ['b', 'c'] };
  assert.equal((await login({ jwt: await good(fits) })).status, 200);
  for (const [name, value, text] of [
    ['count', 1.5, 'claim "count" does not match any associated bound claim values'],
    ['count', '1', 'claim "count" does not match any associated bound claim values'],
    ['count', null, 'claim "count" is missing'],
    ['deep', 'x', 'claim "/deep/er" is missing'],
    ['teams', { a: 1 }, 'claim "teams" is not a string, bool, int or list'],
    ['teams', [], 'claim "teams" does not match any associated bound claim values'],
  ] as const) {
    const { errors } = await login({ jwt: await good({ ...fits, [name]: value }) });
    assert.deepEqual(errors, [`error validating claims: ${text}`]);
  }
  const glob = { ...ROLE, bound_claims_type: 'glob', bound_claims: { sub: 'repo:org/*:ref:*' } };
  await write('jwt/role/app', glob);
  assert.equal((await login({ jwt: await good({ sub: 'repo:org/a:ref:main' }) })).status, 200);
  assert.equal((await login({ jwt: await good({ sub: 'repo:other/a:ref:main' }) })).status, 400);
});

test('a login joins the external groups that the token names, and leaves them by a token that does not', async () => {
  const { login, good, write, ask } = await withStaticKey({ groups_claim: 'groups' });
  const group = { name: 'ops', type: 'external', policies: 'ops' };
  const { data } = await ask('update', 'identity/group', { body: group });
  const mounts = (await ask('read', 'sys/auth')).data;
  const { accessor } = mounts['jwt/'] as { readonly accessor: string };
  const alias = { name: 'crew', mount_accessor: accessor, canonical_id: data['id'] };
  assert.equal((await ask('update', 'identity/group-alias', { body: alias })).status, 200);
  const policies = async (groups: unknown) => {
    const { auth } = await login({ jwt: await good({ groups }) });
    return auth['identity_policies'];
  };
  assert.deepEqual(await policies(['crew', '']), ['ops']);
  assert.deepEqual(await policies([]), undefined);
  assert.deepEqual(await policies('crew'), ['ops']);
  for (const [groups, text] of [
    [undefined, 'failed to fetch groups: "groups" claim not found in token'],
    [{}, '"groups" claim could not be converted to string list'],
    [['a', 5], 'value 5 in groups claim could not be parsed as string'],
  ] as const) {
    assert.deepEqual((await login({ jwt: await good({ groups }) })).errors, [text]);
  }
  const { jwt_validation_pubkeys } = (await ask('read', 'auth/jwt/config')).data;
  const provider = {
    jwt_validation_pubkeys,
    provider_config: { provider: 'secureauth' },
    default_role: 'app',
  };
  assert.equal((await write('jwt/config', provider)).status, 204);
  assert.deepEqual(await policies('other,crew'), ['ops'], 'this issuer writes a list as one text');
});

test('the role binds CIDRs, and renewal uses the current role', async () => {
  const { login, good, write, ask } = await withStaticKey({
    token_bound_cidrs: '192.0.2.0/24',
    token_ttl: '1h',
  });
  const jwt = await good();
  assert.equal((await login({ jwt }, '10.0.0.1')).status, 403);
  const token = String((await login({ jwt })).auth['client_token']);
  const renew = () => ask('update', 'auth/token/renew-self', { token });
  assert.equal((await renew()).auth['lease_duration'], 3600);
  await write('jwt/role/app', { ...ROLE, token_ttl: '10m' });
  assert.equal((await renew()).auth['lease_duration'], 600);
  await ask('delete', 'auth/jwt/role/app');
  assert.deepEqual((await renew()).errors, ['failed to renew entry: role app does not exist during renewal']);
});

test("a renewal keeps the groups of the user's latest login, unless their alias has changed", async () => {
  const { login, good, ask } = await withStaticKey({ groups_claim: 'groups' });
  const { accessor } = (await ask('read', 'sys/auth')).data['jwt/'] as { readonly accessor: string };
  const aliasOf = async (name: string) => {
    const { data } = await ask('update', 'identity/group', { body: { type: 'external', policies: name } });
    const body = { name, mount_accessor: accessor, canonical_id: data['id'] };
    return `identity/group-alias/id/${(await ask('update', 'identity/group-alias', { body })).data['id']}`;
  };
  const tokenOf = async (...groups: string[]) =>
    String((await login({ jwt: await good({ groups }) })).auth['client_token']);
  const renewed = async (token: string) =>
    (await ask('update', 'auth/token/renew-self', { token })).auth['identity_policies'];
  const [admins, staff] = [await aliasOf('admins'), await aliasOf('staff')];
  const old = await tokenOf('admins', 'staff');
  await aliasOf('ops');
  const newer = await tokenOf('staff', 'ops');
  for (const token of [old, newer]) assert.deepEqual(await renewed(token), ['ops', 'staff']);

  const latest = await tokenOf('admins', 'staff', 'ops');
  await ask('delete', admins);
  assert.deepEqual(await renewed(latest), ['ops', 'staff']);
  await ask('update', staff, { body: { name: 'others', mount_accessor: accessor } });
  assert.deepEqual(await renewed(latest), ['ops']);
});

test('with groups_claim_optional a token without groups logs in, but an overage is named and refused', async () => {
  const { login, good, ask } = await withStaticKey({ groups_claim: 'groups', groups_claim_optional: true });
  assert.equal((await ask('read', 'auth/jwt/role/app')).data['groups_claim_optional'], true);
  assert.equal((await login({ jwt: await good() })).status, 200);
  for (const overage of [{ _claim_names: { groups: 'src1' } }, { hasgroups: true }])
    assert.match(String((await login({ jwt: await good(overage) })).errors), /groups overage/);
});

test('numbers and booleans are mapped as text, and a token may list thousands of groups', async () => {
  const { login, good } = await withStaticKey({
    groups_claim: 'groups',
    claim_mappings: { run: 'run', ok: 'ok' },
  });
  const groups = Array.from({ length: 3000 }, (_, at) => `/departments/engineering/team-${at}`);
  const jwt = await good({ run: exactNumber(12345678901234567891n), ok: false, groups, exp: 2 ** 63 });
  assert.ok(jwt.length > 128 * 1024);
  assert.deepEqual((await login({ jwt: `${jwt}\n` })).auth['metadata'], {
    role: 'app',
    run: '12345678901234567891',
    ok: 'false',
  });
  assert.equal((await login({ jwt: await good({ run: [1], groups: [] }) })).status, 400);
});

test('a key is found by its ID in a set of hundreds', async () => {
  const { login, write, env, key, other } = await withStaticKey();
  const last = await signer(env.crypto, 'ES256', 'last');
  const keys = [...Array.from({ length: 300 }, (_, at) => ({ ...key.jwk, kid: `key-${at}` })), last.jwk];
  other.answer = async () => ({ status: 200, headers: {}, body: utf8(JSON.stringify({ keys })) });
  await write('jwt/config', { jwks_url: 'https://issuer.test/keys', default_role: 'app' });
  assert.equal((await login({ jwt: await last.sign(claimsAt(env.clock.now())) })).status, 200);
});
