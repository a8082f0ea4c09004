/** The storage, leases and logins of a plugin's mounts work after an export to a genuine Vault or OpenBao, wherever they began. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { activeOf, until } from '../../../tools/cluster/node.ts';
import { PluginDirectory } from '../../../tools/cluster/plugin-directory.ts';
import { needOpenBao, needPlugin, needVault } from '../../../tools/need.ts';
import { isolate } from '../../isolation.ts';
import { selected } from '../convert/area.ts';
import { restoreInto, saveSnapshot, startSource } from '../convert/source.ts';
import { exportInto, TARGETS } from '../convert/target.ts';

isolate(() => [needVault(), needOpenBao(), needPlugin('test-plugin')]);

const POLICY = 'path "one/creds/*" { capabilities = ["read"] }';

for (const name of selected('TARGETS', TARGETS)) {
  test(`plugin mounts are exported to ${name}`, async (t) => {
    using directory = new PluginDirectory();
    const binary = directory.add(needPlugin('test-plugin'));
    const options = { extraConfig: directory.setting };
    const source = await startSource(t, name, options);
    const writes = {
      'sys/policy/app': { policy: POLICY },
      'sys/plugins/catalog/secret/test': { ...binary, env: ['OWN=a=b'] },
      'sys/plugins/catalog/auth/test-login': { ...binary, args: ['-auth'] },
      'sys/mounts/one': { type: 'test' },
      'sys/auth/test': { type: 'test-login' },
    };
    for (const [path, body] of Object.entries(writes)) await source.must('POST', path, body);
    const group = (await source.must('POST', 'identity/group', { type: 'external', policies: ['app'] })).data;
    const mount_accessor = (await source.read('sys/auth'))['test/'].accessor;
    await source.must('POST', 'identity/group-alias', {
      name: 'testers',
      mount_accessor,
      canonical_id: group.id,
    });
    const migrated = await client(source, 'ann');
    const snapshot = await saveSnapshot(source);
    await source.stop();
    const holdfast = await startSite(t, 'holdfast', options);
    await restoreInto(holdfast, source, snapshot);
    const clients = [migrated, await client(holdfast, 'bob')];

    const target = await startSource(t, name, options);
    const report = await exportInto(
      target,
      holdfast,
      clients.map(({ token }) => token),
    );
    assert.deepEqual(report.losses, []);
    await holdfast.stop();
    await target.restart();
    await activeOf([target]);

    const stored = async (key: string) => (await target.call('GET', `one/storage/${key}`)).json?.data?.value;
    for (const { user, token, lease_id } of clients) {
      for (const key of keysOf(user)) assert.equal(await stored(key), key);
      await target.must('PUT', 'sys/leases/renew', { lease_id });
      assert.equal(await stored(`live/${user}`), 'renewed');
      assert.equal((await target.must('POST', 'auth/token/renew', { token })).auth.lease_duration, 3600);
      // Its policy comes from the external group, which the renewal has kept.
      await target.must('GET', `one/creds/${user}-later`, undefined, { token });
      await target.must('POST', `auth/test/storage/users/${user}`, { value: 'another' });
      assert.notEqual((await target.call('POST', 'auth/token/renew', { token })).status, 200);
      await target.must('POST', 'auth/token/revoke', { token });
      for (const key of [`live/${user}`, `live/${user}-later`])
        await until('the plugin has revoked the secret', async () => (await stored(key)) === undefined);
    }
  });
}

/** The plugin declares `local/` as local storage, and `keys/` as key material. */
function keysOf(user: string): readonly string[] {
  return [`plain/${user}`, `local/${user}`, `keys/${user}`];
}

async function client(site: Site, user: string) {
  for (const key of keysOf(user)) await site.must('POST', `one/storage/${key}`, { value: key });
  await site.must('POST', `auth/test/storage/users/${user}`, { value: 'x' });
  const { auth } = await site.must('POST', 'auth/test/login', { name: user, password: 'x' }, { token: '' });
  const token: string = auth.client_token;
  const { lease_id } = await site.must('GET', `one/creds/${user}`, undefined, { token });
  return { user, token, lease_id };
}
