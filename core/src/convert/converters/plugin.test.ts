import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isolationOf } from '../../backup/isolation.ts';
import { toBase64 } from '../../base/bytes.ts';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import type { PluginRequest } from '../../base/plugins.ts';
import { MEMORY_SHA256, MemoryPlugins } from '../../base/testing/plugins.ts';
import type { Json } from '../../model/logical/request.ts';
import { converted } from '../../testing/convert/converted.ts';
import { HOUR_NS, TokenSource } from '../../testing/convert/token-source.ts';

const SHA256 = toBase64(new Uint8Array(32).fill(0xab));

/** The files `secret` and `auth` answer a read with the size of that entry, and agree to all else. */
function world() {
  const [source, plugins] = [new TokenSource(), new MemoryPlugins()];
  const requests: PluginRequest[] = [];
  for (const type of ['secret', 'auth'] as const)
    plugins.install(type, {
      type,
      paths: { unauthenticated: ['login'] },
      setup: ({ storage }, { uuid }) => ({
        async handle(request) {
          requests.push(request);
          const { operation, path, secret, auth } = request;
          if (operation !== 'read') return { response: { secret, auth } };
          return { response: { data: { uuid, size: (await storage.get(path))?.length } } };
        },
      }),
    });
  const outside = { ...isolationOf(source.env, () => undefined).outside, plugins };
  const catalog = (name: string, version: string, fields: Json = {}) =>
    source.put(`core/plugin-catalog/secret/${name}${version && `/${version}`}`, {
      ...{ name, version, type: 'secret', command: 'secret', sha256: SHA256 },
      ...fields,
    });
  const seen = (operation: string) => requests.filter((request) => request.operation === operation);
  return { source, plugins, catalog, seen, options: { env: source.env, outside } };
}

const binary = (command: string, version = '') => ({ command, version, sha256: MEMORY_SHA256 });

test('a registration opens the mounts that were built into the source, and revokes their expired leases', async (t) => {
  const { source, plugins, seen, options } = world();
  const tuning = { backend_aware_uuid: 'aware', running_plugin_version: 'v0.9.0+builtin' };
  source.mount('k8s/', 'kubernetes', tuning).put('large', 'x'.repeat(ENTRY_BYTES_MAX + 1));
  source.tenant('team/', 'abcde').mount('k8s/', 'kubernetes', { local: true }).put('small', 'x');
  source.lease('k8s/creds/app/live', source.token());
  source.lease('k8s/creds/app/over', source.token(), { expire_time: source.inHours(-0.5) });
  const command = /plugin register -sha256=SHA256 -command=vault-plugin-secrets-kubernetes secret kubernetes/;
  assert.match((await converted(t, source, options)).blockers.join(), command);
  const { site, call, env, notes } = await converted(t, source, { ...options, keepsClosed: true });
  assert.match(notes.join(), /ran version v0.9.0/);
  assert.match((await call('read', 'k8s/large')).text('errors'), command);
  await env.clock.advance(400_000);
  assert.equal((await site.read('sys/closed')).rows('data.mounts', 'path').length, 2);

  for (const version of ['v1.0.0', 'v2.0.0'])
    await site.write('sys/plugins/catalog/secret/kubernetes', {
      ...binary('secret', version),
      args: [version],
    });
  await env.clock.advance(3000);
  assert.deepEqual(
    seen('revoke').map(({ path, secret }) => [path, secret?.internal]),
    [['creds/app', { secret_type: 'secret_otp_type', otp: 'k8s/creds/app/over' }]],
  );
  assert.deepEqual((await site.read('k8s/large')).at('data'), { uuid: 'aware', size: ENTRY_BYTES_MAX + 1 });
  assert.equal((await site.read('team/k8s/small')).at('data.size'), 1);
  await site.write('sys/leases/renew', { lease_id: 'k8s/creds/app/live' });
  assert.deepEqual((await site.read('sys/closed')).at('data.mounts'), []);
  assert.equal((await site.read('sys/mounts/k8s')).at('data.plugin_version'), '');
  assert.deepEqual(new Set([...plugins.running].flatMap(({ launch }) => launch.args)), new Set(['v1.0.0']));
});

test('a token of the source renews through its plugin', async (t) => {
  const { source, seen, options } = world();
  source.mount('auth/gcp/', 'gcp');
  const auth = { lease: HOUR_NS, renewable: true, client_token: 'its text', internal_data: { role: 'web' } };
  const token = source.token({ path: 'auth/gcp/login' }, { auth });
  const { site, call } = await converted(t, source, { ...options, keepsClosed: true });
  assert.match((await call('update', 'auth/token/renew', { token })).text('errors'), /vault-plugin-auth-gcp/);
  await site.write('sys/plugins/catalog/auth/gcp', binary('auth'));
  await site.write('auth/token/renew', { token });
  assert.deepEqual(seen('renew')[0]?.auth?.internal, { role: 'web' });
});

test('no registration opens a mount that lacks an entry or a restriction', async (t) => {
  const { source, seen, options } = world();
  source.mount('partial/', 'gcp').put('x'.repeat(20_000), 'lost');
  source.mount('tuned/', 'gcp', { config: { read_only: true } });
  source.mount('auth/gcp/', 'gcp');
  source.put('sys/login-mfa/enforcement/1', 'damaged');
  const { site, call } = await converted(t, source, { ...options, keepsClosed: true });
  for (const kind of ['secret', 'auth']) await site.write(`sys/plugins/catalog/${kind}/gcp`, binary(kind));
  for (const path of ['partial/a', 'tuned/a', 'auth/gcp/login', 'auth/gcp/other'])
    assert.match((await call('update', path)).text('errors'), /mount is closed/, path);
  assert.equal((await call('update', 'auth/gcp/login', {}, '')).status, 403);
  assert.deepEqual(seen('update'), []);
});

test('the catalog and its pins arrive, and a plugin with a built-in name stays external', async (t) => {
  const { source, plugins, catalog, options } = world();
  catalog('totp', '', { type: 3, env: ['A=b'], declarative: true });
  for (const version of ['v1.0.0', 'v2.0.0'])
    for (const name of ['own', 'kv']) catalog(name, version, { args: [version] });
  source.put('core/plugin-catalog/pinned/secret/own', { name: 'own', type: 'secret', version: 'v2.0.0' });
  source.mount('totp/', 'totp').put('a', 'x');
  source.mount('own/', 'own', { plugin_version: 'v1.0.0' }).put('a', 'x');
  source.mount('kv/', 'kv').put('a', { size: 'built in' });
  const { site } = await converted(t, source, options);
  for (const [path, size] of [
    ['totp/a', 1],
    ['own/a', 1],
    ['kv/a', 'built in'],
  ] as const)
    assert.equal((await site.read(path)).at('data.size'), size);
  assert.deepEqual(plugins.used.flatMap(({ args, env }) => [...args, ...env]).sort(), ['A=b', 'v2.0.0']);
  assert.ok(site.vault.core.barrier.ledger.features().includes('plugins'));
});

test("OpenBao's latest version becomes the highest in its catalog", async (t) => {
  const { source, catalog, options } = world();
  for (const version of ['v0.9.0', 'v0.10.0']) catalog('aws', version);
  source.mount('aws/', 'aws', { plugin_version: 'latest' });
  const { site } = await converted(t, source, options);
  assert.equal((await site.read('sys/mounts/aws')).at('data.running_plugin_version'), 'v0.10.0');
});

test('a plugin that cannot run stops a restore, unless this cluster has its own registration', async (t) => {
  const { source, plugins, catalog, options } = world();
  const cases = { absent: { command: 'other' }, boxed: { oci_image: 'image' }, unchecked: { sha256: '' } };
  for (const [name, fields] of Object.entries(cases)) {
    catalog(name, '', { ...fields, env: ['KEY=hidden'] });
    source.mount(`${name}/`, name).put('a', 'x');
  }
  const { blockers, report } = await converted(t, source, options);
  assert.match(blockers.join(), /"other" with the SHA-256 abab.*secret boxed.*secret unchecked/);
  assert.doesNotMatch(JSON.stringify(report), /hidden/);
  assert.deepEqual(plugins.started, []);
  const registered = Object.keys(cases).map((name) => ({
    kind: 'secret' as const,
    name,
    ...binary('secret'),
    args: [],
    env: [],
  }));
  const { site } = await converted(t, source, { ...options, registered });
  for (const { name } of registered) assert.equal((await site.read(`${name}/a`)).at('data.size'), 1);
});

test('a plugin that has the right checksum and does not start stops a restore, and is never set up', async (t) => {
  const { source, plugins, catalog, options } = world();
  plugins.install('other', { type: 'database', open: () => assert.fail() });
  catalog('app', '', { command: 'other' });
  source.mount('app/', 'app').put('a', 'x');
  const { blockers } = await converted(t, source, options);
  assert.match(blockers.join(), /"other" does not start: the binary is not a secrets engine/);
  assert.deepEqual(plugins.used, []);
});
