/** JWT and Kubernetes logins respond as OpenBao's do, except for a list of differences, each with its reason. */
import { test } from 'node:test';
import { signer } from '@holdfast/core/backends/auth/jose/testing/issuer';
import { testApiServer } from '@holdfast/core/backends/auth/kubernetes/testing/api-server';
import { nodeCrypto } from '@holdfast/server/crypto/node-crypto';
import { serveOutside } from '../../../acceptance/outside.ts';
import { BLAME, type Compared, compareResponses } from './beside.ts';

const PLAINER = 'the sentence names the cause instead of the program that read it';
const EXACT = '1.5 is not 1';
const MORE = 'Vault has other ways to name an issuer';
const VAULT = 'Vault takes the authorities of the system, and OpenBao none';
const LEFT = 'num_uses are those that the token has left';
const NEWER = 'OpenBao takes more kinds of keys since, and names none';
const EMPTY = 'every refusal has a body that says so';
const TOLD = 'the sentence says what to do';

const line = (path: string, body: object) => `POST ${path} ${JSON.stringify(body)}`;

test('configurations, roles and JWT logins get the same responses as in OpenBao', async (t) => {
  const [rsa, ec, other] = await Promise.all(
    (['RS256', 'ES256', 'RS256'] as const).map((algorithm) => signer(nodeCrypto(), algorithm)),
  );
  if (rsa === undefined || ec === undefined || other === undefined) throw new Error('keys are missing');
  const config = (more: object) =>
    line('auth/jwt/config', { jwt_validation_pubkeys: [rsa.pem, ec.pem], ...more });
  const role = (more: object) => line('auth/jwt/role/app', { role_type: 'jwt', user_claim: 'sub', ...more });
  const bound = { bound_audiences: 'a' };

  const now = Math.trunc(Date.now() / 1000);
  const claims = { iss: 'me', aud: 'a', sub: 's', iat: now, exp: now + 600, x: 1, y: true, z: 'q' };
  const good = { ...claims, groups: ['g', ''], n: { m: 'deep' } };
  const login = async (more: object, key = rsa) =>
    line('auth/jwt/login', { role: 'App', jwt: await key.sign({ ...good, ...more }) }).replace(
      'POST',
      'as: POST',
    );

  const requests: readonly Compared[] = [
    'POST sys/auth/jwt {"type":"jwt"}',
    'GET auth/jwt/config',
    'as: POST auth/jwt/login {"role":"r","jwt":"x"}',
    ['POST auth/jwt/config {}', MORE],
    'POST auth/jwt/config {"jwt_validation_pubkeys":"x"}',
    config({ jwt_supported_algs: 'HS256' }),
    config({ oidc_client_id: 'a' }),
    config({ oidc_client_id: 'a', oidc_client_secret: 'b' }),
    config({ oidc_response_types: 'x' }),
    config({ oidc_response_types: 'id_token' }),
    config({ oidc_response_mode: 'x' }),
    config({ provider_config: { a: 1 } }),
    config({ provider_config: { provider: 'x' } }),
    config({ bound_issuer: 'me', default_role: 'App' }),
    'GET auth/jwt/config',
    'LIST auth/jwt/role',
    'GET auth/jwt/role/none',
    'DELETE auth/jwt/role/none',
    'POST auth/jwt/role/app {}',
    'POST auth/jwt/role/app {"role_type":"x"}',
    'POST auth/jwt/role/app {"user_claim":"sub"}',
    role({}),
    role({ bound_claims_type: 'x' }),
    role({ bound_claims_type: 'glob', bound_claims: { a: 1 } }),
    [role({ bound_claims_type: 'glob', bound_claims: { a: { b: 1 } } }), PLAINER],
    role({ claim_mappings: { a: 'role' } }),
    role({ claim_mappings: { a: 'x', b: 'x' } }),
    role({ ...bound, token_period: '1000h' }),
    role({ ...bound, token_ttl: '10h', token_max_ttl: '1h' }),
    role({ ...bound, token_type: 'default-batch' }),
    role({ ...bound, token_max_ttl: '1000h', verbose_oidc_logging: true }),
    'GET auth/jwt/role/app',
    role({ policies: 'p,Q', ttl: '1h', max_ttl: '2h', period: 0, num_uses: 30, bound_cidrs: '127.0.0.1' }),
    role({ expiration_leeway: '-1', not_before_leeway: 3, max_age: '1m', claim_mappings: { '/n/m': 'nm' } }),
    'GET auth/jwt/role/app',
    'LIST auth/jwt/role',
    'POST auth/jwt/role/a- {}',
    role({
      bound_claims: { x: 1, y: [true, 'a'], z: ['q', 'r'] },
      groups_claim: 'groups',
      verbose_oidc_logging: false,
    }),
    'as: POST auth/jwt/login {}',
    'as: POST auth/jwt/login {"role":"none","jwt":"x"}',
    ['as: POST auth/jwt/login {"jwt":"x"}', PLAINER],
    ['as: POST auth/jwt/login {"jwt":"a.b.c"}', PLAINER],
    `token=auth.client_token ${await login({})}`,
    'as:$token GET auth/token/lookup-self',
    ['as:$token POST auth/token/renew-self {}', LEFT],
    await login({}, ec),
    await login({}, other),
    await login({ iss: 'x' }),
    await login({ aud: 'x' }),
    await login({ aud: ['x', 'a'] }),
    [await login({ sub: 5 }), PLAINER],
    await login({ sub: undefined }),
    await login({ exp: now - 1000 }),
    [await login({ exp: 'x' }), PLAINER],
    await login({ nbf: now + 1000 }),
    await login({ iat: now + 1000 }),
    await login({ iat: undefined }),
    await login({ exp: undefined }),
    await login({ iat: undefined, exp: undefined }),
    [await login({ x: 1.5 }), EXACT],
    await login({ x: undefined }),
    await login({ y: 'b' }),
    await login({ z: null }),
    await login({ groups: 5 }),
    await login({ groups: ['a', 5] }),
    await login({ groups: undefined }),
    await login({ n: undefined }),
    config({ jwt_supported_algs: 'ES256' }),
    await login({}),
    'as: POST auth/jwt/oidc/auth_url {"role":"app"}',
    ['as: GET auth/jwt/oidc/callback?state=x&code=y', TOLD],
    ['as: POST auth/jwt/oidc/callback {"state":"x"}', EMPTY],
    'DELETE auth/jwt/role/app',
    ['as:$token POST auth/token/renew-self {}', BLAME],
    'DELETE sys/auth/jwt',
  ];
  await compareResponses(t, requests);
});

test('Kubernetes service accounts get the same responses as in OpenBao', async (t) => {
  const { server: api, caPem } = await serveOutside(t, testApiServer);
  api.accounts.set('u1', { namespace: 'ns', name: 'app' });
  const key = await signer(nodeCrypto(), 'RS256');
  const set = { kubernetes_host: `${api.url}/`, kubernetes_ca_cert: caPem, disable_local_ca_jwt: true };
  const config = (more: object) => line('auth/kubernetes/config', { ...set, ...more });
  const role = (more: object) => line('auth/kubernetes/role/App', more);
  const names = { bound_service_account_names: 'app' };
  const all = { ...names, bound_service_account_namespaces: '*' };
  const now = Math.trunc(Date.now() / 1000);
  const login = async (account: object, more: object = {}) => {
    const serviceaccount = { name: 'app', uid: 'u1', ...account };
    const claims = {
      aud: ['api'],
      iat: now,
      exp: now + 600,
      'kubernetes.io': { namespace: 'ns', serviceaccount },
    };
    const jwt = await key.sign({ ...claims, ...more });
    return line('auth/kubernetes/login', { role: 'App', jwt }).replace('POST', 'as: POST');
  };
  await compareResponses(t, [
    'POST sys/auth/kubernetes {"type":"kubernetes"}',
    'GET auth/kubernetes/config',
    'as: POST auth/kubernetes/login {}',
    'as: POST auth/kubernetes/login {"role":"x"}',
    'as: POST auth/kubernetes/login {"role":"x","jwt":"x"}',
    config({ kubernetes_host: '' }),
    [config({ kubernetes_ca_cert: '' }), VAULT],
    [config({ kubernetes_ca_cert: 'x' }), VAULT],
    [config({ pem_keys: 'x' }), NEWER],
    config({ pem_keys: [key.pem], token_reviewer_jwt: 'reviewer' }),
    'GET auth/kubernetes/config',
    role({}),
    role(names),
    role({ ...all, bound_service_account_names: 'a,*' }),
    role({ ...all, bound_service_account_namespaces: '*,b' }),
    role({ ...all, alias_name_source: 'x' }),
    role({ ...names, bound_service_account_namespace_selector: 'x' }),
    role({ ...all, token_period: '1000h' }),
    role({ ...all, token_max_ttl: '1000h' }),
    'GET auth/kubernetes/role/app',
    role({
      bound_service_account_namespaces: 'n*',
      audience: 'api',
      policies: 'a,B',
      ttl: '1h',
      token_max_ttl: 0,
    }),
    'GET auth/kubernetes/role/app',
    'LIST auth/kubernetes/role',
    'as: POST auth/kubernetes/login {"role":"App","jwt":"x"}',
    `token=auth.client_token ${await login({})}`,
    'as:$token GET auth/token/lookup-self',
    await login({}, { aud: ['x'] }),
    await login({}, { exp: now - 600 }),
    await login({ name: 'other' }),
    await login({ uid: 'u2' }),
    await login({}, { 'kubernetes.io': { namespace: 'x', serviceaccount: { name: 'app', uid: 'u1' } } }),
    role({ alias_name_source: 'serviceaccount_name' }),
    await login({}),
    'DELETE auth/kubernetes/role/app',
    'LIST auth/kubernetes/role',
    'DELETE sys/auth/kubernetes',
  ]);
});
