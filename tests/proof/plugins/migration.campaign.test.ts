/** Unmodified plugins with their external systems: set up in genuine Vault, migrated by snapshot, and failed over. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { PluginDirectory } from '../../../tools/cluster/plugin-directory.ts';
import {
  needBundledEtcd,
  needEtcd,
  needKerberos,
  needKubernetes,
  needPlugin,
  needPrograms,
  needVault,
} from '../../../tools/need.ts';
import { isolate } from '../../isolation.ts';
import { saveSnapshot, startSource } from '../convert/source.ts';
import { gcp } from './migrants/gcp.ts';
import { kerberos } from './migrants/kerberos.ts';
import { kubernetes } from './migrants/kubernetes.ts';
import { redis } from './migrants/redis.ts';
import { production, twoNodes } from './shapes.ts';

const PLUGINS = [
  { name: 'secrets-kubernetes', setUp: kubernetes },
  { name: 'auth-kerberos', setUp: kerberos },
  { name: 'database-redis', setUp: redis },
  { name: 'auth-gcp', setUp: gcp },
];

isolate(() => {
  needPrograms('curl', 'haproxy', 'openssl', 'redis-server', '/usr/sbin/slapd');
  for (const need of [needBundledEtcd, needEtcd, needKerberos, needKubernetes, needVault]) need();
  for (const { name } of PLUGINS) needPlugin(`vault-plugin-${name}`);
});

for (const [name, shape] of Object.entries({ 'two nodes': twoNodes, 'the production shape': production }))
  test(`plugin mounts of Vault work after a migration and a failover, on ${name}`, (t) => migrate(t, shape));

async function migrate(t: TestContext, shape: typeof twoNodes): Promise<void> {
  using directory = new PluginDirectory();
  const vault = await startSource(t, 'vault-2.0.1', { extraConfig: directory.setting });
  const migrants = [];
  for (const { name, setUp } of PLUGINS) migrants.push({ name, ...(await setUp(t, vault, directory)) });
  const snapshot = await saveSnapshot(vault);
  await vault.stop();

  const { front, failOver } = await shape(t, vault, snapshot, directory);
  assert.equal((await front.read('sys/auth'))['kerberos/'].closed, true);
  for (const { name, register, use } of migrants) {
    await t.test(`${name} serves after the restore`, async () => {
      await register?.(front);
      await use(front);
    });
  }

  const promoted = await failOver();
  for (const { name, revoke, use } of migrants) {
    await t.test(`${name} revokes what Vault issued, and serves, after the failover`, async () => {
      await revoke(promoted);
      await use(promoted);
    });
  }
}
