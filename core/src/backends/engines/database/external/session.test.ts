/** The database engine above an external plugin. */

import assert from 'node:assert/strict';
import { createPublicKey } from 'node:crypto';
import { test } from 'node:test';
import { leaseKey } from '../../../../model/tokens/keys.ts';
import { CONNECTION } from '../../../../testing/backends/database.ts';
import { EXTERNAL_CONNECTION, pluginWorld } from '../../../../testing/backends/database-plugin.ts';

const STATIC = { db_name: 'shop', username: 'app', rotation_period: '1h' };

test('a user that the plugin names is renewed, and dropped after its connection is deleted', async () => {
  const { server, plugins, must, pass } = await pluginWorld();
  const { lease_id } = await must('read', 'database/creds/reader');
  await must('update', 'sys/leases/renew', { lease_id });
  await must('delete', 'database/config/shop');
  assert.ok(server.users.has('V_1'));
  await pass(110);
  assert.deepEqual([server.users.size, plugins.running.size], [2, 0]);
});

test('the renewal of a user that the database has lost is a 400, as is one that the plugin does not survive', async () => {
  const { server, must, call } = await pluginWorld();
  const { lease_id } = await must('read', 'database/creds/reader');
  const renew = async () => {
    const { status, json } = await call('update', 'sys/leases/renew', { lease_id });
    return `${status} ${json['errors']}`;
  };
  server.users.delete('V_1');
  assert.match(await renew(), /^400 failed to renew entry: failed to renew user: .*no such user$/);
  server.users.set('V_1', 'restored');
  assert.match(await renew(), /^200/);
  server.afterChange = server.crash;
  assert.match(await renew(), /^400 failed to renew entry: .*exited/);
});

test('the plugin gets every field, and neither reads nor errors show the secret ones', async () => {
  const secrets = { private_key: 'hush-1', api_token: 'hush-2' };
  const { server, read, write, refusal } = await pluginWorld({ ...secrets, nodes: [1], port: '7' });
  await write('config/shop', { api_token: 'hush-3' });
  assert.partialDeepStrictEqual(server.lastConfig, {
    ...secrets,
    api_token: 'hush-3',
    nodes: [1],
    port: '7',
    password: 'first',
  });
  assert.doesNotMatch(JSON.stringify(await read('config/shop')), /hush|first/);
  const error = await refusal('update', 'config/shop', { password: 'hush"4' });
  assert.match(error, /^400 error creating database object: no entry/);
  assert.doesNotMatch(error, /hush/);
  assert.match(String((await write('config/shop', { url: 'acme://other.test' }))['warnings']), /new address/);
});

test('with a template, a user whose creation was never answered is dropped', async () => {
  const { server, refusal, pass } = await pluginWorld({ username_template: 'u{{random 20}}' });
  server.afterChange = server.crash;
  assert.match(await refusal('read', 'creds/reader'), /^500 .*exited/s);
  assert.equal(server.users.size, 3);
  await pass(600);
  assert.equal(server.users.size, 2);
});

test('without one, its lease ends and drops nobody', async () => {
  const { server, refusal, pass, env, vault } = await pluginWorld();
  server.afterChange = server.crash;
  await refusal('read', 'creds/reader');
  await pass(600);
  // An unconfirmed lease is revoked twice.
  await pass(3600);
  assert.equal(env.log.lines.filter(({ message }) => /user that has no lease/.test(message)).length, 1);
  assert.deepEqual(await vault.core.store.read((tx) => tx.scan(leaseKey('database/'), 1)), []);
  assert.equal(server.users.size, 3);
});

test('a promoted cluster recomputes lost root and static rotations', async () => {
  const { server, disk, write, read, promote } = await pluginWorld();
  await write('static-roles/app', STATIC);
  const copy = disk.clone();
  for (const path of ['rotate-root/shop', 'rotate-role/app', 'rotate-root/shop']) await write(path);
  const { password } = await read('static-creds/app');
  const promoted = await promote(copy);
  assert.equal((await promoted.read('static-creds/app'))['password'], password);
  assert.ok(server.letsIn(await promoted.read('creds/reader')));
  await write('rotate-root/shop');
  assert.ok(server.letsIn(await promoted.read('creds/reader')));
});

for (const verifiesLogins of [true, false]) {
  test(`a root rotation survives a crash of a plugin that ${verifiesLogins ? 'tests' : 'accepts all'} logins`, async () => {
    const { server, refusal, read, pass } = await pluginWorld();
    await pass(6);
    Object.assign(server, { verifiesLogins, afterChange: server.crash });
    assert.match(await refusal('update', 'rotate-root/shop'), /^500/);
    await pass(6);
    assert.ok(server.letsIn(await read('creds/reader')));
  });
}

test('roles issue and rotate RSA keys, and a failover sets the stored one again', async () => {
  const { server, disk, write, read, promote, refusal } = await pluginWorld();
  const credential_type = 'rsa_private_key';
  const fits = ({ username, rsa_private_key }: Record<string, unknown>) =>
    assert.equal(
      server.users.get(String(username)),
      createPublicKey(String(rsa_private_key)).export({ type: 'spki', format: 'pem' }),
    );
  await write('roles/reader', { credential_type, creation_statements: 'KEY {{public_key}}' });
  fits(await read('creds/reader'));
  await write('static-roles/app', { ...STATIC, credential_type });
  fits(await read('static-creds/app'));
  server.users.set('app', 'of a lost rotation');
  fits(await (await promote(disk.clone())).read('static-creds/app'));
  assert.match(
    await refusal('update', 'static-roles/own', { ...STATIC, credential_type, username: 'engine' }),
    /^400 .*root user/,
  );
});

test('a registered namesake serves new connections, and existing ones only by plugin_version', async () => {
  const { register, write, read } = await pluginWorld();
  const versionAfter = async (name: string, body: object) => {
    await write(`config/${name}`, { ...CONNECTION, verify_connection: false, ...body });
    return (await read(`config/${name}`))['plugin_version'];
  };
  await versionAfter('old', {});
  await register({ name: CONNECTION.plugin_name, version: 'v1.0.0' });
  assert.equal(await versionAfter('old', { plugin_version: '' }), '');
  assert.equal(await versionAfter('new', {}), 'v1.0.0');
  await register({ name: CONNECTION.plugin_name, version: 'v2.0.0' });
  assert.equal(await versionAfter('new', {}), 'v1.0.0');
  assert.equal(await versionAfter('old', { plugin_version: '2.0' }), 'v2.0.0');
  assert.equal(await versionAfter('old', { plugin_version: 'v1.18.3+builtin.vault' }), '');
});

test('a mount in a namespace uses the catalog of the root', async () => {
  const { must, server } = await pluginWorld();
  await must('update', 'sys/namespaces/team');
  await must('update', 'team/sys/mounts/db', { type: 'database' });
  await must('update', 'team/db/config/shop', EXTERNAL_CONNECTION);
  await must('update', 'team/db/roles/reader', { db_name: 'shop' });
  await must('read', 'team/db/creds/reader');
  assert.ok(server.users.has('V_1'));
});
