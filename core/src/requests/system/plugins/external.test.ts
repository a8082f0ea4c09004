import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MEMORY_SHA256 } from '../../../base/testing/plugins.ts';
import type { Json } from '../../../model/logical/request.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { CATALOG, ENGINE, pluginSite, register, registered } from '../../../testing/plugin-catalog.ts';
import { type Site, Sites } from '../../../testing/sites.ts';

const X = `${CATALOG}/secret/x`;
const PIN = 'sys/plugins/pins/secret/x';
const OTHER_SHA256 = 'cd'.repeat(32);

async function refused(site: Site, path: string, body: Json, error: RegExp): Promise<void> {
  const { ledger } = site.vault.core.barrier;
  const before = ledger.head().index;
  const answer = await site.send('update', path, body);
  assert.match(answer.text('errors'), error);
  assert.deepEqual([answer.status, ledger.head().index], [400, before]);
}

/** Configured, shown as running, and answering. */
async function versions(site: Site, path: string) {
  const mounts = await site.read('sys/mounts');
  return [
    mounts.at(`data.${path}/.plugin_version`),
    mounts.at(`data.${path}/.running_plugin_version`),
    (await site.read(`${path}/a`)).at('data.version'),
  ];
}

test('a registration learns type and version, starts the feature, and never shows the environment', async () => {
  const { site, plugins } = await pluginSite();
  await site.write(X, {
    command: 'engine -a b',
    sha_256: MEMORY_SHA256.toUpperCase(),
    env: 'KEY=a,b',
    type: 3,
  });
  assert.deepEqual(plugins.started[0]?.env, ['KEY=a,b']);
  assert.deepEqual((await site.read(X)).at('data'), {
    ...ENGINE,
    args: ['-a', 'b'],
    builtin: false,
    name: 'x',
    state: 'idle',
    version: '',
  });
  for (const command of ['login', 'sql']) await site.write(`${CATALOG}/${command}`, { ...ENGINE, command });
  plugins.files.delete('sql');
  assert.deepEqual(await registered(site), [
    'auth login v3.1.0 idle',
    'database sql  not-installed',
    'secret x  idle',
  ]);
  assert.deepEqual(
    [plugins.running.size, site.vault.core.barrier.ledger.features().includes('plugins')],
    [0, true],
  );
});

test('a wrong registration stores nothing', async () => {
  await refused(await new Sites().add('a'), X, ENGINE, /plugin_directory/);
  const { site } = await pluginSite();
  await register(site, '');
  for (const [body, error] of [
    [{ sha256: '' }, /missing SHA-256/],
    [{ sha256: `${MEMORY_SHA256}  engine` }, /without the file name/],
    [{ sha256: 'ab' }, /64 hex/],
    [{ sha256: OTHER_SHA256 }, /not replaced.*checksums/],
    [{ command: 'login' }, /not replaced.*"auth"/],
    [{ command: ' ' }, /missing command/],
    [{ command: 'none' }, /not in plugin_directory/],
    [{ command: 'engine -a', args: ['-b'] }, /must not specify args/],
    [{ args: ['a\0'] }, /NUL/],
    [{ env: ['secret'] }, /NAME=value$/],
    [{ version: '1/2' }, /semantic version/],
    [{ version: '1+builtin' }, /reserved/],
    [{ oci_image: 'x' }, /containers/],
    [{ download: true }, /downloads/],
  ] as const)
    await refused(site, X, { ...ENGINE, ...body }, error);
  await refused(site, `${CATALOG}/auth/x`, { ...ENGINE, command: 'login', version: '1' }, /version mismatch/);
  for (const path of ['auth/token', 'secret/external-plugin', 'secret/a:b', 'secret'])
    await refused(site, `${CATALOG}/${path}`, ENGINE, /plugin name/);
});

test('changes need sudo in the root namespace, and a denial also covers the untyped path', async () => {
  const { world, site } = await pluginSite();
  await register(site, '1');
  await site.write('sys/namespaces/team');
  const plain = await world.token(site, { 'sys/plugins/*': 'create update delete' });
  for (const path of [X, `${CATALOG}/x`, PIN])
    for (const operation of ['update', 'delete'] as const) {
      const body = { ...ENGINE, version: '1' };
      assert.equal((await site.send(operation, path, body, plain)).status, 403);
      assert.equal((await site.send(operation, `team/${path}`, body)).status, 404);
    }
  const narrow = await world.token(site, { [`${CATALOG}/*`]: 'update sudo', [X]: 'deny' });
  assert.equal((await site.send('update', `${CATALOG}/x`, ENGINE, narrow)).status, 403);
  await site.write(`${CATALOG}/y`, ENGINE, narrow);
  assert.equal((await site.send('read', `team/${X}`, { version: '1' })).at('data.command'), '');
});

test('tune, pin and deregistration decide which version runs', async () => {
  const { site } = await pluginSite();
  await register(site, '1.9', '1.10', '1.10.0-rc.1');
  await site.write('sys/mounts/m', { type: 'plugin', plugin_name: 'x' });
  const mount = await site.read('sys/mounts/m');
  assert.deepEqual([mount.at('data.type'), mount.at('data.running_sha256')], ['x', MEMORY_SHA256]);
  assert.equal((await site.read('m/a')).at('mount_type'), 'x');
  assert.deepEqual(await versions(site, 'm'), ['v1.10.0', 'v1.10.0', 'v1.10.0']);
  await refused(site, 'sys/mounts/m/tune', { plugin_version: '3' }, /not found/);
  await site.write('sys/mounts/m/tune', { plugin_version: '1.9' });
  assert.deepEqual(await versions(site, 'm'), ['v1.9.0', 'v1.9.0', 'v1.9.0']);

  await refused(site, PIN, { version: '3' }, /does not exist/);
  await site.write(PIN, { version: '1.10' });
  assert.deepEqual((await site.read('sys/plugins/pins')).rows('data.pinned_versions', 'name'), ['x']);
  assert.deepEqual(await versions(site, 'm'), ['v1.9.0', 'v1.10.0', 'v1.10.0']);
  await refused(site, 'sys/mounts/n', { type: 'x', plugin_version: '1.9' }, /pinned/);
  await refused(site, 'sys/mounts/m/tune', { plugin_version: '1.10.0-rc.1' }, /pinned/);
  assert.equal((await site.send('delete', X, { version: '1.10' })).status, 400);
  await site.send('delete', PIN);

  assert.match((await site.send('delete', X, { version: '1.9' })).headerWarnings, /in use/);
  assert.deepEqual(await versions(site, 'm'), ['v1.9.0', '', undefined]);
  await register(site, '1.9');
  assert.deepEqual(await versions(site, 'm'), ['v1.9.0', 'v1.9.0', 'v1.9.0']);
});

test('a plugin that cannot start is not enabled, tuned to or pinned', async () => {
  const { site, plugins } = await pluginSite();
  await register(site, '1');
  assert.match(
    (await site.write(X, { ...ENGINE, sha256: OTHER_SHA256, version: '2' })).headerWarnings,
    /checksums/,
  );
  await site.write(`${CATALOG}/auth/x`, ENGINE);
  await refused(site, 'sys/auth/m', { type: 'x' }, /of type "secret" as an auth backend/);
  await refused(site, 'sys/mounts/m', { type: 'x' }, /checksums/);
  const first = { type: 'x', plugin_version: '1' };
  await refused(site, 'sys/mounts/m', { ...first, options: { mode: 'wrong' } }, /unknown mode/);
  assert.equal(plugins.running.size, 0);
  await site.write('sys/mounts/m', first);
  await refused(site, 'sys/mounts/m/tune', { plugin_version: '2' }, /checksums/);
  await refused(site, PIN, { version: '2' }, /checksums/);
});

test('a plugin with a built-in name never takes over an existing mount', async () => {
  const { site } = await pluginSite();
  const isExternal = async (path: string) =>
    (await site.read(`sys/mounts/${path}`)).at('data.external_plugin');
  for (const type of ['kv', 'totp']) {
    await site.write(`sys/mounts/old-${type}`, { type });
    for (const version of ['', '9']) await site.write(`${CATALOG}/secret/${type}`, { ...ENGINE, version });
    await site.write(`sys/plugins/pins/secret/${type}`, { version: '9' });
    await refused(site, `sys/mounts/old-${type}/tune`, { plugin_version: '9' }, /cannot switch/);
    await site.write(`sys/mounts/new-${type}`, { type });
  }
  await site.write('sys/mounts/named-kv', { type: 'kv-v2', plugin_version: '9' });
  await site.write('sys/mounts/named-totp', { type: 'totp', plugin_version: CORE_PLUGIN_VERSION });
  for (const path of ['old-kv', 'old-totp', 'new-kv', 'named-totp'])
    assert.ok(!(await isExternal(path)), path);
  for (const path of ['new-totp', 'named-kv']) assert.ok(await isExternal(path), path);
  await refused(site, 'sys/mounts/new-totp/tune', { plugin_version: CORE_PLUGIN_VERSION }, /pinned/);
  await refused(site, 'sys/mounts/m', { type: 'external-plugin' }, /not found/);
});

test('a namespace reloads only its own mounts', async () => {
  const { world, site, plugins } = await pluginSite();
  await register(site, '');
  await site.write('sys/namespaces/team');
  for (const namespace of ['', 'team/']) {
    await site.write(`${namespace}sys/mounts/m`, { type: 'x' });
    await site.read(`${namespace}m/a`);
  }
  const [first = assert.fail()] = plugins.running;
  await world.settle(site.write('team/sys/plugins/reload/backend', { plugin: 'x' }));
  const global = await site.write('team/sys/plugins/reload/backend', { mounts: 'm', scope: 'global' });
  const status = site.send('read', 'team/sys/plugins/reload/backend/status', {
    reload_id: global.at('data.reload_id'),
  });
  assert.match(JSON.stringify((await world.settle(status)).at('data.results')), /"error":""/);
  assert.ok(plugins.running.has(first));
  await world.settle(site.write('sys/plugins/reload/secret/x'));
  assert.ok(!plugins.running.has(first));
  assert.deepEqual(await registered(site), ['secret x  running']);
});

test("a login enforcement covers a plugin's mounts by the plugin's name", async () => {
  const { site, plugins } = await pluginSite();
  const handle = async () => ({ response: { auth: { alias: { name: 'ann' } } } });
  const binary = plugins.install('badge', {
    type: 'auth',
    paths: { unauthenticated: ['login'] },
    setup: () => ({ handle }),
  });
  await site.write(`${CATALOG}/auth/badge`, binary);
  await site.write('sys/auth/m', { type: 'badge' });
  const method = (await site.write('identity/mfa/method/totp', { issuer: 'x' })).at('data.method_id');
  await site.write('identity/mfa/login-enforcement/e', {
    mfa_method_ids: [method],
    auth_method_types: ['badge'],
  });
  const login = await site.write('auth/m/login', {}, '');
  assert.ok(login.at('auth.mfa_requirement') && !login.at('auth.client_token'));
});

test('an entry whose binary is yet to come can be replaced and pinned, as Terraform does', async () => {
  const { site } = await pluginSite();
  for (const digit of '12') await site.write(X, { ...ENGINE, sha256: digit.repeat(64), version: '1' });
  await site.write(PIN, { version: '1' });
  assert.deepEqual(await registered(site), ['secret x v1.0.0 not-installed']);
});

test('a name with a slash is no version of the name before the slash', async () => {
  const { site } = await pluginSite();
  await site.write(`${X}/y`, { ...ENGINE, version: '1' });
  await site.write(`${PIN}/y`, { version: '1' });
  await refused(site, 'sys/mounts/m', { type: 'x' }, /not found/);
  await site.write('sys/mounts/m', { type: 'x/y' });
  assert.match((await site.read('sys/mounts/m')).text('data.accessor'), /^x-y_/);
  assert.deepEqual(await versions(site, 'm'), ['v1.0.0', 'v1.0.0', 'v1.0.0']);
});

test('a pin that overrides the version of a mount is reported', async () => {
  const { site } = await pluginSite();
  await register(site, '1', '2');
  await site.write('sys/mounts/m', { type: 'x' });
  assert.match(
    (await site.write(PIN, { version: '1' })).text('warnings'),
    /downgraded from v2.0.0 to v1.0.0/,
  );
  assert.ok(!(await site.write(PIN, { version: '1' })).at('warnings'));
  const tuned = await site.write('sys/mounts/m/tune', { plugin_version: '2' });
  assert.equal(tuned.status, 204);
  assert.match(tuned.headerWarnings, /runs the pinned version v1.0.0/);
  assert.match((await site.send('delete', PIN)).text('warnings'), /switched from v1.0.0 to v2.0.0/);
});

test('an entry that cannot be mounted says what to register instead', async () => {
  const { site } = await pluginSite();
  assert.match((await site.write(`${CATALOG}/secret/kv`, ENGINE)).headerWarnings, /another name/);
  for (const [kind, command, reason] of [
    ['secret', 'login', /is "auth", not "secret"/],
    ['secret', 'sql', /is "database", not "secret"/],
    ['database', 'login', /is "auth", not "database"/],
  ] as const) {
    await site.write(`${CATALOG}/${kind}/x`, { ...ENGINE, command });
    assert.match((await site.read(`${CATALOG}/${kind}/x`)).text('data.state_reason'), reason);
  }
  await register(site, '');
  assert.deepEqual(await registered(site), ['database x  failed', 'secret kv  idle', 'secret x  idle']);
});
