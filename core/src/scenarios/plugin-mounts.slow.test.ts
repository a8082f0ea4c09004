import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { EMPTY, text, utf8 } from '../base/bytes.ts';
import type { PluginAuth, PluginHost, PluginReply, PluginRequest } from '../base/plugins.ts';
import { unreachableOutside } from '../base/testing/outside.ts';
import { MemoryPlugins } from '../base/testing/plugins.ts';
import { certify } from '../base/x509/testing/authority.ts';
import { testDevice } from '../model/audit/testing/device.ts';
import type { Json, Request } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import type { SafetySettings } from '../replication/dr/safety/settings.ts';
import { fileOf, snapshotOf } from '../replication/testing/snapshot.ts';
import { subscribe } from '../testing/events.ts';
import { SeveralNodes } from '../testing/several-nodes.ts';
import { Sites } from '../testing/sites.ts';
import { tokenWith } from '../testing/tokens.ts';

type Reply = (request: PluginRequest) => PluginReply | Promise<PluginReply>;

const HOUR_MS = 3_600_000;
const DATA: PluginReply = { response: { data: { password: 'swordfish', pin: 424242 } } };
const SECRET: PluginReply = {
  response: {
    ...DATA.response,
    secret: { lease: { ttlMs: HOUR_MS, renewable: true }, internal: { user: 'u' } },
  },
};
const AUTH: PluginAuth = {
  lease: { ttlMs: HOUR_MS, renewable: true },
  policies: ['app'],
  alias: { name: 'ann' },
  groupAliases: [{ name: 'staff' }],
  internal: { round: 1 },
};
const PATHS = { root: ['admin', 'open/admin', 'keys/'], unauthenticated: ['login', 'open/*', 'by/+/public'] };

/** One plugin at `p/` and at `auth/p/`, behind request workers. With `safety` the cluster has a DR secondary. */
async function world(t: TestContext, safety?: Partial<SafetySettings>, config: Sites['config'] = {}) {
  const sites = new Sites();
  sites.config = config;
  const plugins = new MemoryPlugins();
  sites.outside = { ...sites.outside, plugins };
  sites.workers = { count: 1 };
  const lines: string[] = [];
  sites.openAuditDevice = async () => testDevice(async (line) => void lines.push(line));
  const { a, b } = safety ? await Sites.pair(safety, sites) : { a: await sites.add('a'), b: undefined };
  t.after(() => sites.settle(Promise.all([a.vault.close(), b?.vault.close()])));
  const calls: PluginRequest[] = [];
  const replies: Record<string, Reply> = { read: () => DATA };
  const hosts = new Map<string | undefined, PluginHost>();
  const handle = async (request: PluginRequest) => {
    calls.push(request);
    return replies[request.operation]?.(request) ?? {};
  };
  for (const type of ['secret', 'auth'] as const) {
    const binary = plugins.install(type, {
      type,
      paths: PATHS,
      setup: (host) => ({
        initialize: async () => (await handle({ operation: 'initialize', path: type })).error,
        cleanup: async () => void (await handle({ operation: 'cleanup', path: type })),
        async exists(request) {
          await handle({ ...request, operation: 'exists' });
          return { checkFound: true, exists: request.path !== 'new' };
        },
        handle(request) {
          hosts.set(request.mountPoint, host);
          return handle(request);
        },
      }),
    });
    await a.write(`sys/plugins/catalog/${type}/p`, binary);
    await a.write(`sys/${type === 'auth' ? 'auth' : 'mounts'}/p`, { type: 'p' });
  }
  calls.length = 0;
  return {
    ...{ sites, a, b, plugins, replies, calls, lines, clock: sites.env.clock },
    sent: (operation: string) => calls.filter((call) => call.operation === operation),
    raw: (request: Partial<Request>) =>
      a.vault.handle(testRequest({ operation: 'read', path: 'p/x', token: a.keys.root, ...request })),
    login: (body: Json = {}) => a.send('update', 'auth/p/login', body, ''),
    async hostAt(path: string) {
      await a.read(`${path}x`);
      return hosts.get(path) ?? assert.fail('the plugin was not called');
    },
    tokenWith: (rule: string, more?: Json) => tokenWith(a, 'app', `path "p/*" {\n${rule}\n}`, more),
  };
}

test('the special paths of a plugin decide who may call, and nobody may while they are unknown', async (t) => {
  const { sites, a, plugins, tokenWith, login } = await world(t);
  const token = await tokenWith('capabilities = ["read"]');
  const statuses = (as: string, paths: string) =>
    Promise.all(
      paths.split(' ').map(async (path) => (await sites.settle(a.send('read', `p/${path}`, {}, as))).status),
    );
  assert.deepEqual(await statuses('', 'open/a/b by/x/public'), [200, 200]);
  assert.deepEqual(await statuses('', 'open by/x/y/public login2 open/admin'), [403, 403, 403, 403]);
  assert.deepEqual(await statuses(token, 'x admin admin/ keys/'), [200, 403, 403, 403]);
  plugins.files.clear();
  for (const running of plugins.running) running.crash();
  assert.deepEqual(await statuses('', 'open/a'), [403]);
  assert.match((await sites.settle(a.read('p/x'))).text('errors'), /"p" is unavailable/);
  assert.equal((await sites.settle(login())).text('errors'), 'the plugin of this auth method is unavailable');
});

test('a plugin acts only on what the policies allow, and its existence check selects create or update', async (t) => {
  const { a, sent, tokenWith, raw } = await world(t);
  const token = await tokenWith('capabilities = ["create", "read"]\ndenied_parameters = { "admin" = [] }');
  assert.equal((await a.send('update', 'p/new', { admin: 1 }, token)).status, 403);
  assert.equal((await raw({ token, query: { admin: ['1'] } })).status, 403);
  assert.deepEqual(sent('exists'), []);
  assert.equal((await a.send('update', 'p/old', {}, token)).status, 403);
  assert.equal((await a.send('update', 'p/new', {}, token)).status, 204);
  await tokenWith('capabilities = ["update"]');
  assert.equal((await a.send('update', 'p/new', {}, token)).status, 403);
  assert.deepEqual([sent('create').length, sent('update').length, sent('read').length], [1, 0, 0]);
});

test('concurrent requests reach a plugin as often as their token has uses, and a failure takes one', async (t) => {
  const { sites, a, sent, replies, tokenWith } = await world(t);
  const token = await tokenWith('capabilities = ["update", "delete"]', { num_uses: 4 });
  replies['delete'] = () => ({ response: { data: { error: 'no' } } });
  assert.equal((await a.send('delete', 'p/x', {}, token)).status, 400);
  const answers = await sites.settle(
    Promise.all(Array.from({ length: 8 }, () => a.send('update', 'p/x', {}, token))),
  );
  assert.equal(answers.filter(({ status }) => status === 204).length, 3);
  assert.equal(sent('update').length, 3);
});

test('a plugin gets the path as typed, the query and the tuned headers, and never the token', async (t) => {
  const { a, sent, raw } = await world(t);
  await a.write('sys/mounts/p/tune', { passthrough_request_headers: 'authorization,x-a,constructor' });
  const secretHeaders = { authorization: [`Bearer ${a.keys.root}`, 'Negotiate x'], cookie: ['c'] };
  await raw({
    path: 'p/A/',
    query: { a: ['1'], b: ['2', '3'] },
    headers: { 'x-a': 'a', 'x-b': 'b' },
    secretHeaders,
  });
  await a.read('auth/p/x');
  const [first, second] = sent('read');
  assert.deepEqual([first?.path, first?.data], ['A/', { a: '1', b: ['2', '3'] }]);
  assert.deepEqual(first?.headers, { Authorization: ['Negotiate x'], 'X-A': ['a'] });
  assert.notEqual(first?.clientToken, second?.clientToken);
  assert.ok(!JSON.stringify(first).includes(a.keys.root));
  await raw({ method: 'HEAD' });
  await raw({ operation: 'list' });
  assert.deepEqual([sent('header')[0]?.path, sent('list')[0]?.path], ['x', 'x/']);
});

test('no call to a plugin has a path with an empty segment', async (t) => {
  const { sites, a, calls, sent, raw } = await world(t);
  await a.write('sys/quotas/rate-limit/a', { path: 'auth/p/', role: 'a', rate: 100 });
  for (const path of ['p/a//b', 'p//a', 'auth/p/open//a'])
    for (const more of [
      ...(['read', 'list', 'update', 'patch', 'delete'] as const).map((operation) => ({ operation })),
      { query: { help: ['1'] } },
    ]) {
      const { status, body } = await sites.settle(raw({ path, ...more }));
      assert.equal(status, 400, path);
      assert.match(text(body), /must be canonical/);
    }
  assert.deepEqual(
    calls.filter(({ path }) => path.includes('a')),
    [],
  );
  await raw({ operation: 'list', path: 'p/a//' });
  assert.equal(sent('list')[0]?.path, 'a/');
});

test('with strict_parsing = false, what a plugin has stored under an empty segment can be read and deleted', async (t) => {
  const { sent, raw } = await world(t, undefined, { strictParsing: false });
  for (const operation of ['read', 'delete'] as const) {
    await raw({ operation, path: 'p/a//b' });
    assert.equal(sent(operation)[0]?.path, 'a//b');
  }
});

test('a plugin gets no certificates when a proxy may have appended those of another client', async (t) => {
  const { sent, raw } = await world(t);
  const ca = await certify('CN=ca', { authority: {} });
  const own = await certify('CN=own', { issuer: ca });
  const namesake = await certify('CN=ca', { authority: {} });
  const crossSigned = await certify('CN=ca', { keys: ca.keys, issuer: namesake, authority: {} });
  for (const [shown, appendedCertificates, wanted] of [
    [[own, ca, namesake], [], 3],
    [[own, ca, namesake], [1], 3],
    [[own, namesake], [1], 0],
    [[own, crossSigned, namesake], [1, 2], 0],
  ] as const) {
    await raw({ clientCertificates: shown.map(({ der }) => der), appendedCertificates });
    assert.equal(sent('read').at(-1)?.connection?.peerCertificates?.length, wanted);
  }
});

test('replies get the statuses of Vault, and only allowed, well-formed headers', async (t) => {
  const { a, replies, raw } = await world(t);
  await a.write('sys/mounts/p/tune', { allowed_response_headers: 'WWW-Authenticate,content-length,x-bad' });
  const answerTo = (reply: PluginReply, request: Partial<Request> = {}) => {
    replies['read'] = () => reply;
    return raw(request);
  };
  const page = { http_status_code: 202, http_content_type: 'text/plain', http_raw_body: 'aGk=' };
  const cases: readonly [PluginReply, number][] = [
    [{}, 404],
    [{ response: { data: { error: 'a', other: 1 } } }, 200],
    [{ response: { redirect: '/there' } }, 307],
    [{ response: { data: { ...page, http_status_code: 101 } } }, 500],
    [{ error: { kind: 'permission-denied', message: 'permission denied', code: 0 } }, 403],
    [{ error: { kind: 'unknown', message: 'upstream rate limited', code: 0 } }, 502],
    [{ error: { kind: 'coded', message: 'send it again', code: 421 } }, 500],
  ];
  for (const [reply, status] of cases)
    assert.equal((await answerTo(reply)).status, status, JSON.stringify(reply));
  assert.equal(text((await answerTo({ response: { data: page } })).body), 'hi');
  assert.match(text((await answerTo({ response: { data: {}, wrapInfo: { ttlMs: 5000 } } })).body), /"ttl":5/);
  const headers = {
    'www-authenticate': ['Negotiate'],
    'Content-Length': ['1'],
    'x-bad': ['a\r\nb'],
    'x-c': ['c'],
  };
  const challenge = await answerTo({
    response: { headers },
    error: { kind: 'coded', message: 'a', code: 401 },
  });
  assert.equal(challenge.status, 401);
  assert.deepEqual(challenge.headers, {
    'content-type': 'application/json',
    'www-authenticate': 'Negotiate',
  });
  for (const path of ['p/login', 'auth/p/x'])
    assert.equal((await answerTo({ response: { auth: AUTH } }, { path })).status, 500);
});

test('a write that returns only headers has no body', async (t) => {
  const { a, replies, raw } = await world(t);
  await a.write('sys/mounts/p/tune', { allowed_response_headers: 'x-a' });
  replies['update'] = () => ({ response: { headers: { 'X-A': ['a'] } } });
  const { status, headers } = await raw({ operation: 'update' });
  assert.deepEqual([status, headers['x-a']], [204, 'a']);
});

test('a raw response of any status is wrapped, and unwraps once to its status, type and body', async (t) => {
  const { a, replies, raw, lines } = await world(t);
  await a.write('sys/audit/file', { type: 'file', options: { file_path: '/audit.log' } });
  const wrapped = async (request: Partial<Request>) =>
    JSON.parse(text((await raw({ ...request, wrapTtlMs: 5000 })).body)).wrap_info.token;
  const unwrapping = (token: string) =>
    ({ operation: 'update', path: 'sys/wrapping/unwrap', body: { token } }) as const;
  const page = { http_status_code: 200, http_content_type: 'text/plain', http_raw_body: 'swordfish' };
  for (const code of [202, 204, 404]) {
    replies['read'] = () => ({ response: { data: { ...page, http_status_code: code } } });
    const wrappedAgain = await wrapped(unwrapping(await wrapped({})));
    const { status, headers, body } = await raw(unwrapping(wrappedAgain));
    assert.deepEqual(
      [status, headers['content-type'], text(body)],
      [code, 'text/plain', code === 204 ? '' : 'swordfish'],
    );
    assert.equal((await raw(unwrapping(wrappedAgain))).status, 400);
  }
  assert.doesNotMatch(lines.join(), /swordfish|c3dvcmRmaXNo/);
  const lookalike = { ...page, is_raw: true };
  const token = await wrapped({ operation: 'update', path: 'sys/wrapping/wrap', body: lookalike });
  assert.deepEqual((await a.write('sys/wrapping/unwrap', { token })).at('data'), lookalike);
});

test('path help and OpenAPI come from the plugin', async (t) => {
  const { a, replies, raw } = await world(t);
  replies['help'] = ({ path }) => ({
    response: { data: { help: `on ${path}`, openapi: { paths: { '/x': { get: {} } } } } },
  });
  assert.equal(JSON.parse(text((await raw({ query: { help: ['1'] } })).body)).help, 'on x');
  assert.equal((await raw({ query: { help: ['1'] }, token: undefined })).status, 403);
  assert.deepEqual((await a.read('sys/internal/specs/openapi')).at('paths./auth/p/x.get.tags'), ['auth']);
});

test('audit entries hash what a plugin returns, and a plugin is not called without one', async (t) => {
  const { sites, a, sent, replies, lines } = await world(t);
  await a.write('sys/audit/file', { type: 'file', options: { file_path: '/audit.log' } });
  lines.length = 0;
  await a.read('p/x');
  replies['update'] = () => ({ response: { redirect: '/?code=swordfish' } });
  await a.send('update', 'p/x');
  assert.equal(lines.length, 4);
  assert.doesNotMatch(lines.join(), /swordfish|:424242/);
  Object.freeze(lines);
  assert.equal((await sites.settle(a.read('p/x'))).status, 500);
  assert.equal(sent('read').length, 1);
});

test('storage takes any key and large values, stays inside its mount, and ends with the mount or the role', async (t) => {
  const { sites, a, clock, sent, hostAt } = await world(t);
  const [{ storage }, other] = [await hostAt('p/'), await hostAt('auth/p/')];
  for (const key of ['../x', '/a', 'a/', 'a//b', 'ab', '\0']) await storage.put(key, utf8(key), false);
  assert.deepEqual(await storage.list(''), ['\0', '../', '/', 'a/', 'ab']);
  assert.deepEqual(await storage.list('a'), ['/', 'b']);
  assert.deepEqual(await storage.list('a/'), ['', '/']);
  assert.deepEqual(await storage.list('', { after: '/', limit: 1 }), ['a/']);
  assert.deepEqual(await other.storage.list(''), []);
  await assert.rejects(storage.get('k'.repeat(20_000)), /at most/);
  for (const length of [2_200_000, 1_100_000, 0]) {
    await sites.settle(storage.put('big', new Uint8Array(length), false));
    assert.equal((await sites.settle(storage.get('big')))?.length, length);
  }
  await sites.settle(a.send('delete', 'sys/mounts/p'));
  await clock.advance(1);
  assert.equal(sent('cleanup').length, 1);
  await assert.rejects(storage.put('a', EMPTY, false));
  await sites.settle(a.write('sys/seal'));
  await assert.rejects(other.storage.get('a'));
});

test('a plugin sees the identities, policies and TTLs of its own namespace and mount, and sends events', async (t) => {
  const { a, clock, hostAt } = await world(t);
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/p', { type: 'p' });
  const id = (await a.write('identity/entity', { name: 'ann' })).text('data.id');
  await a.write('identity/group', { name: 'staff', member_entity_ids: [id] });
  await a.write('sys/policies/password/a', { policy: 'length = 4\nrule "charset" { charset = "a" }' });
  const [root, team] = [await hostAt('auth/p/'), await hostAt('team/p/')];
  assert.deepEqual([(await root.entity(id))?.name, (await root.groups(id))[0]?.name], ['ann', 'staff']);
  assert.deepEqual([await team.entity(id), await team.groups(id)], [undefined, []]);
  assert.equal(await root.password('a'), 'aaaa');
  await assert.rejects(team.password('a'), /does not exist/);
  await a.write('team/sys/mounts/p/tune', { default_lease_ttl: '1h' });
  assert.equal((await team.mount()).defaultLeaseTtlMs, HOUR_MS);
  const { token } = await team.wrap({ a: 1 }, 60_000);
  assert.equal((await a.write('team/sys/wrapping/unwrap', { token })).at('data.a'), 1);
  const listener = await subscribe(a.vault, clock, 'p/*', { token: a.keys.root });
  for (const host of [root, team]) await host.event({ type: 'p/write', metadata: { path: 'x' } });
  assert.deepEqual(await listener.news(), ['p/write auth/p/x']);
});

test("a plugin's failure to renew a secret is a 400, unless the request may be sent again", async (t) => {
  const { a, replies } = await world(t);
  replies['read'] = () => SECRET;
  const lease_id = (await a.read('p/x')).at('lease_id');
  for (const [message, status] of [
    ['the account is gone', 400],
    ['permission denied', 400],
    ['rate limit quota exceeded', 429],
  ] as const) {
    replies['renew'] = () => ({ error: { kind: 'unknown', message, code: 0 } });
    const answer = await a.send('update', 'sys/leases/renew', { lease_id });
    assert.deepEqual([answer.status, answer.text('errors').includes(message)], [status, true]);
  }
});

test('a plugin decides on a renewal, and revokes its leases when its mount moves or is disabled', async (t) => {
  const { sites, a, replies, sent } = await world(t);
  replies['read'] = () => SECRET;
  replies['renew'] = () => ({
    response: { secret: { lease: { maxTtlMs: 2 * HOUR_MS }, internal: { user: 'v' } } },
  });
  const renewed = await a.write('sys/leases/renew', {
    lease_id: (await a.read('p/x')).at('lease_id'),
    increment: '5h',
  });
  assert.deepEqual([renewed.at('lease_duration'), renewed.at('renewable')], [7200, false]);
  assert.deepEqual(
    [sent('renew')[0]?.path, sent('renew')[0]?.secret?.lease?.incrementMs],
    ['x', 5 * HOUR_MS],
  );
  await sites.settle(a.write('sys/remount', { from: 'p', to: 'q' }));
  await sites.until('revoked', () => sent('revoke').length === 1);
  await a.read('q/x');
  await sites.settle(a.send('delete', 'sys/mounts/q'));
  await sites.until('revoked', () => sent('revoke').length === 2);
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/p', { type: 'p' });
  await a.read('team/p/x');
  await sites.settle(a.send('delete', 'sys/namespaces/team'));
  await sites.until('revoked', () => sent('revoke').length === 3);
  assert.deepEqual(
    sent('revoke').map(({ secret }) => secret?.internal?.['user']),
    ['v', 'u', 'u'],
  );
});

test('a revocation has the ID and the issue time of its lease', async (t) => {
  const { sites, a, clock, replies, sent } = await world(t);
  replies['read'] = () => SECRET;
  const issuedAt = clock.now();
  const leaseId = (await a.read('p/x')).text('lease_id');
  await a.read('p/open/x');
  await sites.until('the secret without a lease is revoked', () => sent('revoke').length === 1);
  await clock.advance(5000);
  await a.write('sys/leases/revoke', { lease_id: leaseId });
  assert.deepEqual(
    sent('revoke').map(({ secret }) => [secret?.leaseId, secret?.lease?.issuedAt]),
    [
      [undefined, issuedAt],
      [leaseId, issuedAt],
    ],
  );
});

test('a secret that no client gets is revoked', async (t) => {
  const { sites, a, clock, replies, sent, tokenWith } = await world(t);
  const refused = async (status: number, path = 'p/x', token = a.keys.root) => {
    const before = sent('revoke').length;
    assert.equal((await sites.settle(a.send('read', path, {}, token))).status, status);
    await sites.until(`revoked after ${status}`, () => sent('revoke').length > before);
  };
  replies['read'] = () => SECRET;
  await refused(500, 'p/open/x');
  await refused(400, 'p/x', await tokenWith('capabilities = ["read"]', { num_uses: 1 }));
  const token = await tokenWith('capabilities = ["read"]');
  replies['read'] = () => a.write('auth/token/revoke', { token }).then(() => SECRET);
  await refused(403, 'p/x', token);
  replies['read'] = () => sites.env.timers.sleep(31_000).then(() => SECRET);
  await refused(504);

  replies['read'] = () => SECRET;
  await a.write('sys/quotas/lease-count/one', { path: 'p/', max_leases: 1 });
  const { json } = await sites.settle(a.read('p/x'));
  replies['revoke'] = () => ({ response: { data: { error: 'try later' } } });
  await refused(429);
  const leases = async () => (await a.send('list', 'sys/leases/lookup/p/x/')).at('data.keys.length');
  await clock.advance(1);
  assert.equal(await leases(), 2);
  delete replies['revoke'];
  await sites.until('retried', async () => (await leases()) === 1);
  await a.write('sys/leases/revoke', { lease_id: json['lease_id'] });

  replies['read'] = async () => {
    await a.send('delete', 'sys/mounts/p');
    await sites.env.timers.sleep(5000);
    return SECRET;
  };
  await refused(404);
});

test("a plugin's renewal changes external groups only if its response differs from the request", async (t) => {
  const { a, replies, login } = await world(t);
  const accessor = (await a.read('sys/auth/p')).text('data.accessor');
  for (const name of ['admins', 'staff']) {
    const group = await a.write('identity/group', { type: 'external', policies: [name] });
    await a.write('identity/group-alias', {
      name,
      mount_accessor: accessor,
      canonical_id: group.at('data.id'),
    });
  }
  replies['update'] = ({ data }) => ({ response: { auth: { ...AUTH, ...data } } });
  const tokenOf = async (name: string) =>
    (await login({ groupAliases: [{ name }] })).text('auth.client_token');
  /** Without `names`, the plugin returns what it was sent. */
  const renewed = async (token: string, names?: readonly string[]) => {
    const answer = names && { groupAliases: names.map((name) => ({ name })) };
    replies['renew'] = ({ auth }) => ({ response: { auth: { ...auth, ...answer } } });
    return (await a.write('auth/token/renew-self', {}, token)).at('auth.identity_policies');
  };
  const [echoed, replayed] = [await tokenOf('admins'), await tokenOf('admins')];
  const newer = await tokenOf('staff');
  assert.deepEqual(await renewed(echoed), ['staff']);
  for (const _ of [1, 2]) assert.deepEqual(await renewed(replayed, ['admins', 'staff']), ['staff']);
  assert.deepEqual(await renewed(newer, ['admins']), ['admins']);
  assert.equal(await renewed(echoed, []), undefined);
});

test('a login gets an entity and its external groups, which each renewal asks the plugin for', async (t) => {
  const { a, replies, sent, login } = await world(t);
  const accessor = (await a.read('sys/auth/p')).text('data.accessor');
  const group = await a.write('identity/group', { type: 'external', policies: ['staff'] });
  await a.write('identity/group-alias', {
    name: 'staff',
    mount_accessor: accessor,
    canonical_id: group.at('data.id'),
  });
  replies['update'] = ({ data }) => ({ response: { auth: { ...AUTH, ...data }, warnings: ['once'] } });
  for (const bad of [{ policies: [' Root'] }, { numUses: -1 }, { alias: {} }])
    assert.ok((await login(bad)).status >= 400);
  const first = await login({ identityPolicies: ['admin'], explicitMaxTtlMs: 2 * HOUR_MS });
  assert.deepEqual(
    [first.at('auth.policies'), first.at('warnings')],
    [['app', 'default', 'staff'], ['once']],
  );
  const renew = () =>
    a.send('update', 'auth/token/renew-self', { increment: '5h' }, first.text('auth.client_token'));
  replies['renew'] = ({ auth }) => ({
    response: { auth: { ...auth, groupAliases: [], explicitMaxTtlMs: 0, internal: { round: 2 } } },
  });
  const renewed = await renew();
  assert.deepEqual(
    [renewed.at('auth.policies'), renewed.at('auth.lease_duration')],
    [['app', 'default'], 7200],
  );
  delete replies['renew'];
  assert.equal((await renew()).status, 400);
  assert.deepEqual(
    sent('renew').map(({ auth }) => auth?.internal?.['round']),
    [1, 2],
  );

  const method = await a.write('identity/mfa/method/totp', { issuer: 'a' });
  await a.write('identity/mfa/login-enforcement/e', {
    mfa_method_ids: [method.at('data.method_id')],
    auth_method_accessors: [accessor],
  });
  assert.equal((await login()).at('auth.client_token'), '');
  replies['update'] = () => ({ response: { auth: { policies: ['app'] } } });
  assert.equal((await login()).status, 403, 'a login without an entity cannot pass MFA');
});

test('only a login path grants a token, which is renewed only if the plugin allows it', async (t) => {
  const { a, replies, login } = await world(t);
  replies['update'] = () => ({
    response: { auth: { ...AUTH, lease: { ttlMs: HOUR_MS, renewable: false } } },
  });
  for (const path of ['p/login', 'p/x', 'auth/p/x'])
    assert.match((await a.send('update', path)).text('errors'), /only an unauthenticated path/, path);
  const token = (await login()).text('auth.client_token');
  assert.equal(
    (await a.send('update', 'auth/token/renew', { token })).text('errors'),
    'lease is not renewable',
  );
});

test('a restore does not take the later data of a plugin that has moved to another namespace', async (t) => {
  const { sites, a, hostAt } = await world(t);
  const file = fileOf(await sites.settle(snapshotOf(a.vault.core)));
  await a.write('sys/namespaces/team');
  await sites.settle(a.write('sys/remount', { from: 'p', to: 'team/p' }));
  await (await hostAt('team/p/')).storage.put('theirs', utf8('x'), false);
  const path = 'sys/storage/raft/snapshot';
  const restoring = a.vault.handle(
    testRequest({ operation: 'update', path, token: a.keys.root, upload: file }),
  );
  assert.match(text((await sites.settle(restoring)).body), /another tenant's/);
});

test("templates see the metadata that a plugin gave the login's alias, and not that of the token", async (t) => {
  const { a, replies, login } = await world(t);
  const accessor = (await a.read('sys/auth/p')).text('data.accessor');
  await a.write('sys/policy/app', {
    policy: `path "p/{{identity.entity.aliases.${accessor}.metadata.team}}" { capabilities = ["read"] }`,
  });
  replies['update'] = ({ data }) => ({
    response: { auth: { ...AUTH, metadata: { team: 'claimed' }, ...data } },
  });
  const tokens = new Map<string, string>();
  for (const [team, tokenType] of Object.entries({ red: 'service', blue: 'service', last: 'batch' }))
    tokens.set(
      team,
      (await login({ tokenType, alias: { name: 'ann', metadata: { team } } })).text('auth.client_token'),
    );
  for (const [own, token] of tokens)
    for (const team of ['claimed', ...tokens.keys()])
      assert.equal((await a.send('read', `p/${team}`, {}, token)).status, team === own ? 200 : 403);
});

test('quotas count the role that the plugin resolves', async (t) => {
  const { sites, a, replies, login } = await world(t);
  replies['update'] = () => ({ response: { auth: AUTH } });
  replies['resolve-role'] = ({ data }) => ({ response: { data } });
  await login();
  await a.write('sys/quotas/rate-limit/a', { path: 'auth/p/', role: 'a', rate: 1, interval: '1h' });
  await a.write('sys/quotas/lease-count/b', { path: 'auth/p/', role: 'b', max_leases: 1 });
  const statuses = [];
  for (const role of 'aabbcc') statuses.push((await sites.settle(login({ role }))).status);
  assert.deepEqual(statuses, [200, 429, 200, 429, 200, 200]);
});

test('a plugin in place of userpass locks out the user of its alias lookahead', async (t) => {
  const { a, plugins, replies, sent } = await world(t);
  await a.write('sys/plugins/catalog/auth/userpass', {
    command: 'auth',
    sha256: plugins.files.get('auth')?.sha256,
    version: '1.0.0',
  });
  const config = { plugin_version: 'v1.0.0', user_lockout_config: { lockout_threshold: '2' } };
  await a.write('sys/auth/u', { type: 'userpass', config });
  replies['alias-lookahead'] = () => ({ response: { auth: AUTH } });
  replies['update'] = () => ({ error: { kind: 'unknown', message: 'invalid credentials', code: 0 } });
  for (const status of [400, 400, 403])
    assert.equal((await a.send('update', 'auth/u/login', {}, '')).status, status);
  assert.equal(sent('update').length, 2);
});

test('plugins start after an unseal without delaying it, and do periodic work', async (t) => {
  const { sites, a, clock, replies, sent } = await world(t);
  await sites.settle(a.write('sys/seal'));
  replies['initialize'] = ({ path }) => (path === 'auth' ? new Promise(() => undefined) : {});
  await a.write('sys/unseal', { key: a.keys.unseal });
  await clock.advance(70_000);
  assert.deepEqual(
    sent('rollback').map(({ mountPoint }) => mountPoint),
    ['p/'],
  );
});

test('a write to a synchronous mount waits for the secondary, and without one never reaches the plugin', async (t) => {
  const { sites, a, b, clock, replies, sent, hostAt } = await world(t, {});
  await sites.settle(a.write('sys/mounts/p/tune', { durability: 'remote:1' }));
  const { storage } = await hostAt('p/');
  replies['read'] = () => storage.put('a', EMPTY, false).then(() => DATA);
  for (const operation of ['read', 'update'] as const)
    assert.match((await sites.settle(a.send(operation, 'p/x'))).durability ?? '', /^remote:1/);
  await sites.part(a, b ?? assert.fail());
  await clock.advance(15_000);
  assert.equal((await sites.settle(a.send('update', 'p/x'))).status, 503);
  assert.equal(sent('update').length, 1);
});

test('a performance standby forwards each request once, and starts no plugin', async (t) => {
  const cluster = new SeveralNodes({ config: { performanceStandby: true } });
  t.after(() => cluster.close());
  const plugins = new MemoryPlugins();
  const operations: string[] = [];
  const handle = async ({ operation }: PluginRequest) => {
    operations.push(operation);
    return DATA;
  };
  const binary = plugins.install('p', { type: 'secret', setup: () => ({ handle }) });
  cluster.edgesOf = () => ({ outside: { ...unreachableOutside, plugins } });
  await cluster.begin(2);
  const standby = cluster.nodes.find(({ state }) => state === 'standby') ?? assert.fail();
  await cluster.until('it serves reads', () => standby.vault.core.servesReads?.() === true);
  await cluster.settle(cluster.call(standby, 'update', 'sys/plugins/catalog/secret/p', binary));
  await cluster.settle(cluster.call(standby, 'update', 'sys/mounts/p', { type: 'p' }));
  for (const operation of ['read', 'update'] as const) {
    const { status, by } = await cluster.settle(cluster.call(standby, operation, 'p/x'));
    assert.deepEqual([status, by], [200, cluster.active()?.name]);
  }
  assert.deepEqual([operations, plugins.running.size], [['read', 'update'], 1]);
});
