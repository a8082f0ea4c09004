/** What a plugin on Vault's SDK and its clients may expect of a host. Most tests also run on genuine Vault. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { subscriberAt } from '../../../server/src/http/testing/events.ts';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { activeOf, until } from '../../../tools/cluster/node.ts';
import { PluginDirectory } from '../../../tools/cluster/plugin-directory.ts';
import { needPlugin, needVault } from '../../../tools/need.ts';
import { isolate } from '../../isolation.ts';
import { startSource } from '../convert/source.ts';

isolate(() => [needVault(), needPlugin('test-plugin'), needPlugin('vault-plugin-secrets-kv')]);

const ANONYMOUS = { token: '' };
const APP_POLICY = `path "one/echo/*" { capabilities = ["read"] }
path "one/system" { capabilities = ["read"] }
path "one/creds/*" { capabilities = ["read"] }
path "one/storage/*" { capabilities = ["create"] }`;

const directory = new PluginDirectory();
after(() => directory[Symbol.dispose]());
const binary = directory.add(needPlugin('test-plugin'));
const kv = directory.add(needPlugin('vault-plugin-secrets-kv'));
const options = { extraConfig: directory.setting };
const [vault, holdfast] = await Promise.all([
  startSource({ after }, 'vault-2.0.1', options).then(setUp),
  startSite({ after }, 'host', options).then(setUp),
]);

async function setUp(site: Site): Promise<Site> {
  const writes = {
    'sys/audit/file': { type: 'file', options: { file_path: join(site.node.folder, 'audit.log') } },
    'sys/policy/app': { policy: APP_POLICY },
    'sys/plugins/catalog/secret/test': { ...binary, args: ['first', 'a b'], env: ['OWN=a=b'] },
    'sys/plugins/catalog/auth/test-login': { ...binary, args: ['-auth'] },
    'sys/mounts/one': {
      type: 'test',
      options: { color: 'green' },
      config: {
        default_lease_ttl: '2h',
        max_lease_ttl: '3h',
        passthrough_request_headers: ['x-passed'],
        allowed_response_headers: ['x-allowed'],
      },
    },
    'sys/mounts/two': { type: 'test' },
    'sys/auth/test': { type: 'test-login' },
  };
  for (const [path, body] of Object.entries(writes)) await site.must('POST', path, body);
  return site;
}

function onBoth(name: string, check: (site: Site) => Promise<void>): void {
  for (const [host, site] of Object.entries({ vault, holdfast })) test(`${host}: ${name}`, () => check(site));
}

const statusOf = async (site: Site, ...request: Parameters<Site['call']>) =>
  (await site.call(...request)).status;

async function logIn(site: Site, name: string) {
  await site.must('POST', `auth/test/storage/users/${name}`, { value: 'first-password' });
  const login = { name, password: 'first-password', policy: 'app' };
  return (await site.must('POST', 'auth/test/login', login, ANONYMOUS)).auth;
}

onBoth('mounts share a process, which has the registered arguments and environment', async (site) => {
  const [one, two] = [await site.read('one/process'), await site.read('two/process')];
  assert.deepEqual([one.pid, one.args, one.initialized], [two.pid, ['first', 'a b'], true]);
  assert.deepEqual(
    [one.options.color, one.options.plugin_name, one.options.plugin_type],
    ['green', 'test', 'secret'],
  );
  assert.ok(one.env.includes('OWN=a=b'));
  assert.notEqual(one.uuid, two.uuid);
});

onBoth('a plugin that does not multiplex has a process for each mount', async (site) => {
  await site.must('POST', 'sys/plugins/catalog/secret/single', { ...binary, args: ['-single'] });
  for (const path of ['left', 'right']) await site.must('POST', `sys/mounts/${path}`, { type: 'single' });
  assert.notEqual((await site.read('left/process')).pid, (await site.read('right/process')).pid);
});

onBoth('storage puts, gets, lists and deletes', async (site) => {
  for (const key of ['a', 'b/c', 'b/d', 'ü x']) await site.must('POST', `two/storage/${key}`, { value: key });
  for (const [key, value] of Object.entries({ 'local/empty': '', 'keys/large': 'x'.repeat(400_000) })) {
    await site.must('POST', `two/storage/${key}`, { value });
    assert.equal((await site.read(`two/storage/${key}`)).value, value);
  }
  await site.must('DELETE', 'two/storage/a');
  assert.equal(await statusOf(site, 'GET', 'two/storage/a'), 404);
  assert.deepEqual((await site.read('two/storage?list=true')).keys, ['b/', 'keys/', 'local/', 'ü x']);
  assert.deepEqual((await site.must('LIST', 'two/storage/b')).data.keys, ['c', 'd']);
  assert.equal(await statusOf(site, 'LIST', 'two/storage/none'), 404);
});

onBoth('a request has its data, its caller and the passed headers, but not the token', async (site) => {
  const { client_token: token, entity_id } = await logIn(site, 'ann');
  const sent = { token, headers: { 'x-passed': 'yes', 'x-private': 'no' } };
  const { json, text, headers } = await site.call('GET', 'one/echo/A/b?q=1&r=2&r=3', undefined, sent);
  assert.deepEqual(json.data, {
    ...json.data,
    ...{
      operation: 'read',
      path: 'echo/A/b',
      data: { q: '1', r: ['2', '3'] },
      headers: { 'X-Passed': ['yes'] },
    },
    ...{ entity_id, display_name: 'test-ann', mount_point: 'one/', remote_addr: '127.0.0.1' },
  });
  assert.ok(json.data.client_token !== '' && !text.includes(token));
  assert.deepEqual([headers['x-allowed'], headers['x-other']], ['yes', undefined]);
  const data = { nested: { list: [1, 1.5, null, true, 'é'] } };
  const patched = await site.must('PATCH', 'one/echo/x', data, {
    headers: { 'content-type': 'application/merge-patch+json' },
  });
  assert.deepEqual([patched.data.operation, patched.data.data], ['patch', data]);
});

onBoth('special paths and the existence check decide what a caller needs', async (site) => {
  const app = { token: (await logIn(site, 'ann')).client_token };
  for (const [path, status] of Object.entries({
    'open/a/b': 200,
    'a/public': 200,
    'a/b/public': 403,
    opened: 403,
  }))
    assert.equal(await statusOf(site, 'GET', `one/echo/${path}`, undefined, ANONYMOUS), status, path);
  assert.equal(await statusOf(site, 'GET', 'one/echo/sudo', undefined, app), 403);
  assert.equal(await statusOf(site, 'GET', 'one/echo/sudo'), 200);
  for (const status of [204, 403])
    assert.equal(await statusOf(site, 'POST', 'one/storage/new', { value: 'x' }, app), status);
});

test('each kind of response has the status and the errors that it has in Vault', async () => {
  const kinds = ['nothing', 'warning', 'mistake', 'invalid', 'denied', 'coded', 'failure', 'raw'];
  const answersOf = async (site: Site) => {
    const answers = [];
    for (const path of [...kinds.map((kind) => `respond/${kind}`), 'unknown']) {
      for (const method of ['GET', 'POST', 'DELETE']) {
        const { status, json, text } = await site.call(method, `one/${path}`);
        answers.push(JSON.stringify([method, path, status, json.errors ?? json.warnings ?? text]));
      }
    }
    return answers;
  };
  assert.deepEqual(await answersOf(holdfast), await answersOf(vault));
});

onBoth('a lease is renewed within its limit, and revoked with its token', async (site) => {
  const { client_token: token } = await logIn(site, 'ann');
  const { lease_id, ...lease } = await site.must('GET', 'one/creds/a', undefined, { token });
  assert.deepEqual([lease.data, lease.lease_duration, lease.renewable], [{ name: 'a' }, 3600, true]);
  const { lease_duration } = await site.must('PUT', 'sys/leases/renew', { lease_id, increment: '9h' });
  assert.equal(Math.round(lease_duration / 3600), 3);
  assert.equal((await site.read('one/storage/live/a')).value, 'renewed');
  await site.must('POST', 'auth/token/revoke', { token });
  await until('it is revoked', async () => (await statusOf(site, 'GET', 'one/storage/live/a')) === 404);
});

onBoth('the plugin decides on logins and renewals, and cannot grant root', async (site) => {
  const { client_token: token, policies, metadata } = await logIn(site, 'bob');
  assert.deepEqual([policies, metadata], [['app', 'default'], { name: 'bob' }]);
  await site.must('POST', 'auth/token/renew-self', {}, { token });
  assert.doesNotMatch((await site.call('POST', 'auth/token/lookup', { token })).text, /first-password/);
  await site.must('POST', 'auth/test/storage/users/bob', { value: 'second' });
  assert.ok((await statusOf(site, 'POST', 'auth/token/renew-self', {}, { token })) >= 400);
  const attempt = (fields: object) =>
    statusOf(site, 'POST', 'auth/test/login', { name: 'bob', ...fields }, ANONYMOUS);
  assert.equal(await attempt({ password: 'wrong' }), 403);
  assert.equal(await attempt({ password: 'second', policy: 'root' }), 400);
  assert.doesNotMatch(readFileSync(join(site.node.folder, 'audit.log'), 'utf8'), /first-password/);
});

onBoth('the system view has TTLs, identity and password policies', async (site) => {
  await site.must('POST', 'sys/policies/password/pin', {
    policy: 'length = 8\nrule "charset" { charset = "0123" }',
  });
  const group = await site.must('POST', 'identity/group', { name: 'team', type: 'external' });
  const { accessor } = await site.read('sys/auth/test');
  await site.must('POST', 'identity/group-alias', {
    name: 'testers',
    mount_accessor: accessor,
    canonical_id: group.data.id,
  });
  const { client_token: token } = await logIn(site, 'cat');
  const data = await site.read('one/system?password_policy=pin', token);
  assert.deepEqual([data.default_ttl, data.max_ttl, data.local], [7200, 10_800, false]);
  const [alias] = data.entity.aliases;
  assert.deepEqual(
    [alias.name, alias.mount_accessor, alias.mount_type, data.groups[0].name],
    ['cat', accessor, 'test-login', 'team'],
  );
  assert.match(data.password, /^[0-3]{8}$/);
});

test('a plugin wraps data', async () => {
  const { token } = (await holdfast.must('POST', 'one/wrap', { value: 'wrapped' })).data;
  const unwrapped = await holdfast.must('POST', 'sys/wrapping/unwrap', {}, { token });
  assert.deepEqual(unwrapped.data, { value: 'wrapped' });
});

onBoth('path help and OpenAPI come from the plugin', async (site) => {
  assert.match((await site.must('GET', 'one/?help=1')).help, /The test plugin/);
  assert.match((await site.must('GET', 'one/process?help=1')).help, /A path of the test plugin/);
  const { paths } = await site.must('GET', 'sys/internal/specs/openapi');
  assert.ok(Object.keys(paths).some((path) => path.endsWith('/process')));
});

onBoth('a tune and a reload move a mount to another self-reported version', async (site) => {
  for (const version of ['v1.0.0', 'v1.1.0'])
    await site.must('POST', 'sys/plugins/catalog/secret/versioned', {
      ...binary,
      env: [`TEST_PLUGIN_VERSION=${version}`],
    });
  await site.must('POST', 'sys/mounts/versioned', {
    type: 'versioned',
    config: { plugin_version: 'v1.0.0' },
  });
  assert.ok((await site.read('versioned/process')).env.includes('TEST_PLUGIN_VERSION=v1.0.0'));
  await site.must('POST', 'sys/mounts/versioned/tune', { plugin_version: 'v1.1.0' });
  await site.must('POST', 'sys/plugins/reload/backend', { plugin: 'versioned' });
  assert.ok((await site.read('versioned/process')).env.includes('TEST_PLUGIN_VERSION=v1.1.0'));
  const mount = await site.read('sys/mounts/versioned');
  assert.deepEqual([mount.running_plugin_version, mount.running_sha256], ['v1.1.0', binary.sha256]);
});

onBoth("the KV plugin's versions, and a lease, outlast kill -9", async (site) => {
  await site.must('POST', 'sys/plugins/catalog/secret/external-kv', kv);
  await site.must('POST', 'sys/mounts/secret', { type: 'external-kv' });
  // Vault refuses this option in the request before.
  await site.must('POST', 'sys/mounts/secret/tune', { options: { version: '2' } });
  // The plugin prepares its storage in the background, and answers 400 meanwhile.
  const isPrepared = () =>
    eventually(
      () => site.call('GET', 'secret/config'),
      ({ status }) => status === 200,
    );
  await isPrepared();
  assert.equal((await site.read('sys/mounts/secret')).running_sha256, kv.sha256);
  for (const value of [1, 2]) assert.equal((await site.put('shop/key', value)).json.data.version, value);
  const { lease_id } = await site.must('GET', 'one/creds/b');
  await site.stop('SIGKILL');
  await site.restart();
  await activeOf([site]);
  await isPrepared();
  assert.equal(await site.get('shop/key'), 2);
  assert.deepEqual((await site.read('secret/data/shop/key?version=1')).data, { value: 1 });
  assert.deepEqual((await site.must('LIST', 'secret/metadata')).data.keys, ['shop/']);
  await site.must('DELETE', 'secret/data/shop/key');
  const deleted = await site.call('GET', 'secret/data/shop/key');
  assert.deepEqual([deleted.status, deleted.json.data.metadata.version], [404, 2]);
  await site.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
  assert.equal(await statusOf(site, 'GET', 'one/storage/live/b'), 404);
});

test("a plugin's event reaches a subscriber", async (t) => {
  const { node, rootToken } = holdfast;
  const { socket, messages } = await subscriberAt(`${node.address}/v1/sys/events/subscribe/test*?json=true`, {
    ca: readFileSync(node.tls.caFile),
    headers: { 'x-vault-token': rootToken },
  });
  t.after(() => socket.terminate());
  await holdfast.must('POST', 'one/event', { note: 'hello' });
  const { event, event_type, plugin_info } = JSON.parse(
    await until('it arrives', async () => messages[0]),
  ).data;
  assert.deepEqual(
    [event_type, event.metadata.path, event.metadata.note, plugin_info.plugin],
    ['test/sent', 'one/event', 'hello', 'test'],
  );
});
