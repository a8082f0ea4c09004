/** Tests the validation of configurations and roles, and how they are read back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jwtWorld } from '../../../testing/backends/jwt.ts';

test('an invalid configuration is refused with the reason, and changes nothing', async () => {
  const { write, ask, key } = await jwtWorld();
  const keys = { jwt_validation_pubkeys: key.pem };
  assert.equal((await write('jwt/config', keys)).status, 204);
  const before = (await ask('read', 'auth/jwt/config')).data;
  const one =
    "exactly one of 'jwt_validation_pubkeys', 'jwks_url', 'jwks_pairs' or 'oidc_discovery_url' must be set";
  const client = { oidc_client_id: 'a', oidc_client_secret: 'b' };
  for (const [config, text] of [
    [{}, one],
    [{ ...keys, jwks_url: 'https://issuer.test/keys' }, one],
    [
      { jwt_validation_pubkeys: 'x' },
      'error parsing public key: data does not contain any valid public keys',
    ],
    [
      { ...keys, jwt_supported_algs: 'HS256' },
      'invalid jwt_supported_algs: unsupported signing algorithm "HS256"',
    ],
    [{ ...keys, oidc_client_id: 'a' }, "both 'oidc_client_id' and 'oidc_client_secret' must be set for OIDC"],
    [{ ...keys, ...client }, "'oidc_discovery_url' must be set for OIDC"],
    [{ ...keys, oidc_response_types: 'x' }, "invalid response_types [x]. 'code' and 'id_token' are allowed"],
    [{ ...keys, oidc_response_mode: 'x' }, 'invalid response_mode: "x"'],
    [
      { ...keys, oidc_response_types: 'id_token' },
      'query response_mode may not be used with an id_token response_type',
    ],
    [
      { ...keys, provider_config: { a: 1 } },
      "invalid provider_config: 'provider' field not found in provider_config",
    ],
    [
      { ...keys, provider_config: { provider: 'gsuite', fetch_groups: true, groups_recurse_max_depth: -1 } },
      'invalid provider_config: groups_recurse_max_depth must be a non-negative integer',
    ],
    [
      { ...keys, provider_config: { provider: 'azure', fetch_groups: 'yes' } },
      'invalid provider_config: fetch_groups must be a boolean',
    ],
    [
      { jwks_url: 'https://issuer.test/keys', jwks_ca_pem: 'x' },
      'error checking jwks_ca_pem: could not parse CA PEM value successfully',
    ],
    [
      { jwks_url: 'https://issuer.test/none' },
      'error checking jwks URL https://issuer.test/none: status 404 from https://issuer.test/none',
    ],
    [
      { oidc_discovery_url: 'https://issuer.test/x' },
      'error checking oidc discovery URL: status 404 from https://issuer.test/x/.well-known/openid-configuration',
    ],
    [{ jwks_url: 'https://me:tiger@issuer.test/none' }, /^(?!.*tiger)error checking jwks URL/],
    [{ oidc_discovery_url: 'https://me:tiger@issuer.test/x' }, /^(?!.*tiger)error checking oidc discovery/],
    [{ jwks_pairs: ['x'] }, /^invalid jwks_pairs: /],
    [
      { jwks_pairs: [{ jwks_url: 'https://issuer.test/keys' }], bound_issuer: 'x' },
      /^Bound issuer is not supported/,
    ],
  ] as const) {
    const { status, errors } = await write('jwt/config', config);
    assert.equal(status, 400, JSON.stringify(config));
    if (typeof text === 'string') assert.deepEqual(errors, [text]);
    else assert.match(errors[0] ?? '', text);
  }
  assert.deepEqual((await ask('read', 'auth/jwt/config')).data, before);
});

test('a configuration is read back as it was given, except for its secret', async () => {
  const { write, ask, issuer } = await jwtWorld();
  const config = {
    oidc_discovery_url: `${issuer.url}/`,
    oidc_client_id: 'holdfast',
    oidc_client_secret: 'hush',
    default_role: 'Staff',
  };
  assert.equal((await ask('read', 'auth/oidc/config')).status, 404);
  assert.equal((await write('oidc/config', { ...config, namespace_in_state: false })).status, 204);
  assert.equal((await write('oidc/config', config)).status, 204);
  assert.deepEqual((await ask('read', 'auth/oidc/config')).data, {
    oidc_discovery_url: 'https://issuer.test/',
    oidc_discovery_ca_pem: '',
    oidc_client_id: 'holdfast',
    oidc_response_mode: '',
    oidc_response_types: [],
    default_role: 'staff',
    jwt_validation_pubkeys: [],
    jwt_supported_algs: [],
    jwks_url: '',
    jwks_pairs: [],
    jwks_ca_pem: '',
    bound_issuer: '',
    provider_config: {},
    namespace_in_state: false,
  });
});

test('keys may be pasted without line ends, and several in one text', async () => {
  const { write, login, key } = await jwtWorld();
  const { key: other, env } = await jwtWorld();
  const oneLine = key.pem.replaceAll('\n', ' ');
  const escaped = other.pem.replaceAll('\n', '\\n');
  const config = { jwt_validation_pubkeys: [`${oneLine}${escaped}`], default_role: 'app' };
  assert.equal((await write('jwt/config', config)).status, 204);
  await write('jwt/role/app', { role_type: 'jwt', user_claim: 'sub', bound_subject: 'ann' });
  const iat = Math.trunc(env.clock.now() / 1000);
  for (const signer of [key, other]) {
    assert.equal((await login({ jwt: await signer.sign({ sub: 'ann', iat }) })).status, 200);
  }
});

test('a role that admits everybody, or nobody, is refused with the reason', async () => {
  const { write, ask } = await jwtWorld();
  const role = { role_type: 'jwt', user_claim: 'sub' };
  for (const [given, text] of [
    [{ role_type: 'x' }, "invalid 'role_type': x"],
    [{}, 'a user claim must be defined on the role'],
    [{ user_claim: 'sub' }, "'allowed_redirect_uris' must be set if 'role_type' is 'oidc' or unspecified."],
    [role, 'must have at least one bound constraint when creating/updating a role'],
    [{ ...role, bound_claims_type: 'x' }, "invalid 'bound_claims_type': x"],
    [{ ...role, bound_claims_type: 'glob', bound_claims: { a: ['b', 1] } }, 'claim is not a string: 1'],
    [
      { ...role, claim_mappings: 'a=role' },
      'metadata key "role" is reserved and may not be a mapping destination',
    ],
    [{ ...role, claim_mappings: { a: 'x', b: 'x' } }, 'multiple keys are mapped to metadata key "x"'],
    [
      { ...role, token_period: '1000h' },
      `'period' of '"1000h0m0s"' is greater than the backend's maximum lease TTL of '"768h0m0s"'`,
    ],
  ] as const) {
    assert.deepEqual((await write('jwt/role/app', given)).errors, [text]);
  }
  assert.equal((await ask('read', 'auth/jwt/role/app')).status, 404);
});

test('a role update keeps omitted fields, and returns deprecated names if they were used', async () => {
  const { write, ask } = await jwtWorld();
  const role = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'a' };
  const old = { policies: 'P,a', ttl: '1h', period: 0, bound_cidrs: '10.0.0.0/8' };
  await write('jwt/role/App', { ...role, ...old, bound_claims: { x: [1, true] }, max_age: '1m' });
  await write('jwt/role/app', { role_type: 'jwt', token_ttl: '2h' });
  const { data } = await ask('read', 'auth/jwt/role/APP');
  assert.deepEqual(
    [data['policies'], data['token_policies'], data['bound_cidrs'], data['token_ttl'], data['max_age']],
    [['a', 'p'], ['a', 'p'], ['10.0.0.0/8'], 7200, 60],
  );
  assert.deepEqual([data['bound_claims'], data['claim_mappings']], [{ x: [1, true] }, null]);
  assert.ok(!('ttl' in data) && !('period' in data));
  assert.deepEqual((await ask('list', 'auth/jwt/role')).data['keys'], ['app']);
  assert.equal((await ask('delete', 'auth/jwt/role/App')).status, 204);
  assert.equal((await ask('list', 'auth/jwt/role')).status, 404);
});
