/** Logins of service accounts through the whole pipeline, reviewed by an API server in memory. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConnectionOwner } from '../../../base/connection-owner.ts';
import type { Outside, PodFiles } from '../../../base/outside.ts';
import { createScope } from '../../../base/scope.ts';
import { testMounts } from '../../../requests/kernel/testing/mounts.ts';
import { flatClientOf, systemNode } from '../../../requests/system/testing/system-node.ts';
import type { Answer } from '../../../testing/backends/jwt.ts';
import { signer } from '../jose/testing/issuer.ts';
import { REVIEWER, testApiServer } from './testing/api-server.ts';

const ROLE = {
  bound_service_account_names: 'app',
  bound_service_account_namespaces: 'team-*',
  audience: 'api',
};
const PATH = 'auth/kubernetes';

async function kubernetesWorld(config: object = {}, role: object = {}) {
  const node = await systemNode();
  const { env, barrier } = node;
  const { rootToken } = await node.open();
  const api = testApiServer('https://10.0.0.1:6443');
  api.accounts.set('u1', { namespace: 'team-a', name: 'app' });
  const pod: { files: PodFiles } = { files: { caPem: undefined, token: undefined } };
  const keepers: ConnectionOwner[] = [];
  const outside: Outside = {
    http(question, _signal, keeper) {
      if (keeper && question.isRepeatable) keepers.push(keeper);
      return api.answer(question);
    },
    podFiles: async () => pod.files,
  };
  const scope = createScope();
  // The test node has no external services of its own.
  Object.assign(node.core, {
    mounts: testMounts({ env, store: barrier, outside, role: scope.signal }),
  });
  const key = await signer(env.crypto, 'RS256');

  const ask = flatClientOf<Answer>(node, rootToken);
  const write = (path: string, body: object) => ask('update', `${PATH}/${path}`, { body: { ...body } });
  /** The token of a pod that runs as `name`. */
  function tokenOf(name: string, namespace = 'team-a', more: object = {}): Promise<string> {
    const seconds = Math.trunc(env.clock.now() / 1000);
    const account = { namespace, serviceaccount: { name, uid: 'u1' } };
    return key.sign({ aud: ['api'], iat: seconds, exp: seconds + 600, 'kubernetes.io': account, ...more });
  }
  const login = (jwt: string, remoteAddress = '192.0.2.1') =>
    ask('update', `${PATH}/login`, { token: '', body: { role: 'App', jwt }, remoteAddress });

  assert.equal((await ask('update', 'sys/auth/kubernetes', { body: { type: 'kubernetes' } })).status, 204);
  const set = { kubernetes_host: `${api.url}/`, disable_local_ca_jwt: true, token_reviewer_jwt: REVIEWER };
  assert.equal((await write('config', { ...set, ...config })).status, 204);
  assert.equal((await write('role/app', { ...ROLE, ...role })).status, 204);
  return { ...node, api, pod, key, ask, write, tokenOf, login, set, keepers, scope };
}

test('the connection of a review is kept for its mount, until the role ends', async () => {
  const { login, tokenOf, ask, keepers, scope } = await kubernetesWorld();
  await login(await tokenOf('app'));
  const { data } = await ask('read', 'sys/auth/kubernetes');
  assert.deepEqual(keepers, [{ owner: [data['uuid']], until: scope.signal }]);
});

test('a pod logs in with its token, which the API server reviews', async () => {
  const { login, tokenOf, api, ask } = await kubernetesWorld({}, { policies: 'one', token_ttl: '20m' });
  const { status, auth } = await login(`${await tokenOf('app')}\n`);
  assert.equal(status, 200);
  const metadata = {
    role: 'App',
    service_account_name: 'app',
    service_account_namespace: 'team-a',
    service_account_secret_name: '',
    service_account_uid: 'u1',
  };
  assert.deepEqual(
    [auth['policies'], auth['lease_duration'], auth['metadata']],
    [['default', 'one'], 1200, metadata],
  );
  const { data } = await ask('read', 'auth/token/lookup-self', { token: String(auth['client_token']) });
  assert.equal(data['display_name'], 'kubernetes-team-a-app');
  const review = { path: '/apis/authentication.k8s.io/v1/tokenreviews', bearer: REVIEWER };
  assert.deepEqual(api.asked, [review]);
  api.accounts.clear();
  assert.deepEqual(
    (await login(await tokenOf('app'))).status,
    403,
    'a deleted service account is out at once',
  );
});

test('a review counts only if it confirms the token, its audience and its service account', async () => {
  const { login, tokenOf, api } = await kubernetesWorld();
  const user = { username: 'system:serviceaccount:team-a:app', uid: 'u1' };
  for (const [change, expected] of [
    [{}, 200],
    [{ authenticated: false }, 403],
    [{ audiences: ['other'] }, 403],
    [{ user: { ...user, uid: 'u2' } }, 403],
  ] as const) {
    const status = { authenticated: true, audiences: ['api'], user, ...change };
    api.answer = async () => ({ status: 201, headers: {}, body: Buffer.from(JSON.stringify({ status })) });
    assert.equal((await login(await tokenOf('app'))).status, expected, JSON.stringify(change));
  }
});

test('legacy tokens from Secrets, without time claims, are accepted', async () => {
  const { login, key } = await kubernetesWorld({}, { audience: '' });
  const old = 'kubernetes.io/serviceaccount/';
  const jwt = await key.sign({
    iss: 'kubernetes/serviceaccount',
    [`${old}namespace`]: 'team-a',
    [`${old}secret.name`]: 'app-token-x',
    [`${old}service-account.name`]: 'app',
    [`${old}service-account.uid`]: 'u1',
  });
  const { status, auth } = await login(jwt);
  const { service_account_secret_name: secret } = auth['metadata'] as Record<string, string>;
  assert.deepEqual([status, secret], [200, 'app-token-x']);
});

test('a service account that the role does not allow is refused without cluster details', async () => {
  const { login, tokenOf, env, api } = await kubernetesWorld();
  for (const [jwt, text] of [
    [await tokenOf('other'), 'service account name not authorized'],
    [await tokenOf('app', 'other'), 'namespace not authorized'],
    [
      await tokenOf('app', 'team-a', { aud: ['x'] }),
      'invalid audience (aud) claim: audience claim does not match any expected audience',
    ],
    [await tokenOf('app', 'team-a', { exp: 1 }), 'invalid expiration time (exp) claim: token is expired'],
    ['x', 'permission denied'],
    [await tokenOf('App/..', 'team-a'), 'permission denied'],
    [await tokenOf('app', 'team-b'), 'permission denied'],
  ] as const) {
    const { status, errors } = await login(jwt);
    assert.deepEqual([status, errors], [403, [text]]);
  }
  assert.equal(env.log.lines.at(-1)?.fields['reason'], 'the API server names another service account');
  assert.equal(api.asked.length, 1, 'only the last one was worth a question');
});

test('with keys in the configuration a token of another signer is not even reviewed', async () => {
  const { login, tokenOf, write, key, env, api, set } = await kubernetesWorld();
  const other = await signer(env.crypto, 'RS256');
  await write('config', { ...set, pem_keys: [other.pem] });
  assert.equal((await login(await tokenOf('app'))).status, 403);
  assert.equal(api.asked.length, 0);
  await write('config', { ...set, pem_keys: [other.pem, key.pem.replaceAll('\n', ' ')] });
  assert.equal((await login(await tokenOf('app'))).status, 200);
});

test('in a pod the server uses the CAs and the token that Kubernetes gave it', async () => {
  const { login, tokenOf, write, pod, api } = await kubernetesWorld();
  const bare = { kubernetes_host: '10.0.0.1:6443' };
  assert.match((await write('config', bare)).errors[0] ?? '', /^kubernetes_ca_cert is missing/);
  pod.files = { caPem: '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n', token: 'own\n' };
  assert.equal((await write('config', bare)).status, 204);
  assert.equal((await login(await tokenOf('app'))).status, 200);
  assert.equal(api.asked.at(-1)?.bearer, 'own');
  await write('config', { ...bare, disable_local_ca_jwt: true });
  const jwt = await tokenOf('app');
  await login(jwt);
  assert.equal(api.asked.at(-1)?.bearer, jwt, 'without a token of its own the login asks for itself');
});

test('namespaces are chosen by their labels too, in JSON and in YAML', async () => {
  const { login, tokenOf, write, api } = await kubernetesWorld();
  api.labels['team-a'] = { env: 'prod', tier: 'x' };
  const by = (selector: string) =>
    write('role/app', {
      ...ROLE,
      bound_service_account_namespaces: 'none',
      bound_service_account_namespace_selector: selector,
    });
  for (const selector of [
    '{"matchLabels":{"env":"prod"}}',
    '{"matchLabels":{"env":"prod"},"matchExpressions":null}',
    'matchLabels:\n  env: prod\n  "tier": x\n',
    '"matchLabels":\n  "env": "prod"\n',
    '---\r\nmatchLabels: # of the namespace\r\n  env: prod # not test\r\n',
    "matchLabels: {env: prod, 'tier': x,}",
    '{matchLabels: {\n  env: prod\n}}',
  ]) {
    assert.equal((await by(selector)).status, 204);
    assert.equal((await login(await tokenOf('app'))).status, 200, selector);
  }
  for (const selector of ['{"matchLabels":{"env":"test"}}', 'matchLabels: {env: prod, tier: y}']) {
    assert.equal((await by(selector)).status, 204);
    assert.deepEqual((await login(await tokenOf('app'))).errors, ['namespace not authorized']);
  }
  for (const selector of [
    'x',
    '{"matchExpressions":[]}',
    ' ',
    'null',
    '[]',
    '{"env":"prod"}',
    '{"env":null}',
    '{"matchLabel":{"env":"prod"}}',
    '{"matchLabels":null}',
    '{"matchLabels":"env=prod"}',
    '{"matchLabels":[]}',
    'matchLabels:',
    'matchLabels:\n- a',
    'matchLabels: env: prod',
    'matchLabels:\nenv: prod',
    'matchLabels:\n  env: prod#x',
    'matchLabels: {env: prod}\nmatchExpressions: [{key: tier}]',
    '{"matchLabels":{"env":"prod"},"matchExpressions":[{"key":"tier"}]}',
  ]) {
    const { errors } = await by(selector);
    assert.deepEqual(errors, ['invalid "bound_service_account_namespace_selector" configured'], selector);
  }
});

test('a selector that is written as empty admits every namespace, and the write warns of it', async () => {
  const { login, tokenOf, write, api } = await kubernetesWorld();
  api.labels['team-a'] = { env: 'prod' };
  for (const selector of ['{}', '{ "matchLabels": {} }', 'matchLabels: {}', '"matchLabels": {}\n']) {
    const { status, warnings } = await write('role/app', {
      ...ROLE,
      bound_service_account_namespaces: 'none',
      bound_service_account_namespace_selector: selector,
    });
    assert.deepEqual(
      [status, warnings],
      [200, ['"bound_service_account_namespace_selector" names no label, so it admits every namespace']],
    );
    assert.equal((await login(await tokenOf('app'))).status, 200, selector);
  }
  assert.deepEqual((await login(await tokenOf('other'))).errors, ['service account name not authorized']);
});

test('annotations of the service account become metadata of its alias, but never the names that are known', async () => {
  const { login, tokenOf, api } = await kubernetesWorld({ use_annotations_as_alias_metadata: true });
  const prefix = 'vault.hashicorp.com/alias-metadata-';
  api.accounts.set('u1', {
    namespace: 'team-a',
    name: 'app',
    annotations: { [`${prefix}cost`]: '7', other: 'x' },
  });
  assert.equal((await login(await tokenOf('app'))).status, 200);
  const annotations = { [`${prefix}service_account_uid`]: 'u2' };
  api.accounts.set('u1', { namespace: 'team-a', name: 'app', annotations });
  const { status, errors } = await login(await tokenOf('app'));
  assert.equal(status, 400);
  assert.match(
    errors[0] ?? '',
    /^entity alias metadata keys for only internal use found .*service_account_uid/,
  );
});

test('invalid roles and configurations are refused with the reason', async () => {
  const { write, ask, set } = await kubernetesWorld();
  for (const [role, text] of [
    [{}, '"bound_service_account_names" can not be empty'],
    [
      { bound_service_account_names: 'a,*', bound_service_account_namespaces: '*' },
      'can not mix "*" with values',
    ],
    [{ ...ROLE, alias_name_source: 'x' }, /^invalid alias_name_source/],
    [{ ...ROLE, token_period: '1000h' }, /^token period of '"1000h0m0s"' is greater/],
  ] as const) {
    const { errors } = await write('role/new', role);
    if (typeof text === 'string') assert.deepEqual(errors, [text]);
    else assert.match(errors[0] ?? '', text);
  }
  for (const [config, text] of [
    [{ kubernetes_host: '' }, 'no host provided'],
    [{ kubernetes_ca_cert: 'x' }, 'The provided CA PEM data contains no valid certificates'],
    [{ pem_keys: 'x' }, 'data does not contain any valid RSA or ECDSA public keys'],
  ] as const) {
    assert.deepEqual((await write('config', { ...set, ...config })).errors, [text]);
  }
  const { data } = await ask('read', `${PATH}/config`);
  assert.equal(data['token_reviewer_jwt_set'], true);
  assert.ok(!JSON.stringify(data).includes(REVIEWER));
});

test('an address with a port binds login and token to that address, and is read back as it was written', async () => {
  const bound = ['192.0.2.1:8200', '[2001:db8::1]:443'];
  const { login, tokenOf, ask, write } = await kubernetesWorld({}, { token_bound_cidrs: bound });
  assert.deepEqual((await ask('read', `${PATH}/role/app`)).data['token_bound_cidrs'], bound);
  const jwt = await tokenOf('app');
  const token = String((await login(jwt)).auth['client_token']);
  for (const [remoteAddress, status] of [
    ['192.0.2.1', 200],
    ['2001:db8::1', 200],
    ['192.0.2.2', 403],
    ['2001:db8::1:443', 403],
  ] as const) {
    assert.equal((await login(jwt, remoteAddress)).status, status, remoteAddress);
    assert.equal((await ask('read', 'auth/token/lookup-self', { token, remoteAddress })).status, status);
  }
  for (const bad of ['pod.test:80', '192.0.2.1:65536', '192.0.2.0/24:80', '192.0.2.1:80/8', '[::/0]:80']) {
    assert.equal((await write('role/app', { token_bound_cidrs: bad })).status, 400, bad);
  }
});

test('the role binds CIDRs, and renewal uses the current role', async () => {
  const { login, tokenOf, ask, write } = await kubernetesWorld(
    {},
    { bound_cidrs: '192.0.2.0/24', ttl: '1h' },
  );
  const jwt = await tokenOf('app');
  assert.equal((await login(jwt, '10.0.0.1')).status, 403);
  const token = String((await login(jwt)).auth['client_token']);
  await write('role/app', { token_ttl: '10m' });
  const renew = () => ask('update', 'auth/token/renew-self', { token });
  assert.equal((await renew()).auth['lease_duration'], 600);
  await ask('delete', `${PATH}/role/app`);
  assert.deepEqual((await renew()).errors, ['failed to renew entry: role App does not exist during renewal']);
});

test('pods are in the external groups of their namespace, also those that logged in before', async () => {
  const { login, tokenOf, ask } = await kubernetesWorld();
  const early = (await login(await tokenOf('app'))).auth;
  assert.equal(early['identity_policies'], undefined);
  const { accessor } = (await ask('read', 'sys/auth')).data['kubernetes/'] as { readonly accessor: string };
  const alias = async (name: string) => {
    const { data } = await ask('update', 'identity/group', {
      body: { name, type: 'external', policies: name },
    });
    const body = { name, mount_accessor: accessor, canonical_id: data['id'] };
    assert.equal((await ask('update', 'identity/group-alias', { body })).status, 200);
  };
  await alias('system:serviceaccounts:team-a');
  await alias('system:serviceaccounts:team-b');
  const later = (await login(await tokenOf('app'))).auth;
  assert.deepEqual(later['identity_policies'], ['system:serviceaccounts:team-a']);
  const renewed = await ask('update', 'auth/token/renew-self', { token: String(early['client_token']) });
  assert.deepEqual(renewed.auth['identity_policies'], ['system:serviceaccounts:team-a']);
});

test('a login is refused if matching its name would take too many steps', async () => {
  const names = Array.from({ length: 5000 }, (_, n) => `*aab${n}*`);
  const { login, tokenOf } = await kubernetesWorld({}, { bound_service_account_names: names });
  assert.equal((await login(await tokenOf('a'.repeat(100_000)))).status, 413);
});
