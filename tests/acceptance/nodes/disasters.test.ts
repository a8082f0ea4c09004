/**
 * Two Raft clusters of three nodes with different seals, set up by the genuine `vault` command. They lose a node, then a site,
 * then the survivor's key service.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import type { AnyJson } from '../../../tools/cluster/api.ts';
import {
  type Site,
  startRaftNodes,
  startSite,
  staticSeal,
  transitSeal,
} from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { needBundledEtcd, needVault } from '../../../tools/need.ts';
import { assertIntact, leaderOf } from './handover.ts';

const VAULT = needVault();

async function vault(site: Site, ...args: readonly string[]): Promise<AnyJson> {
  const env = { ...site.node.clientEnv(site.rootToken), VAULT_FORMAT: 'json' };
  const { stdout } = await promisify(execFile)(VAULT, args, { env });
  return stdout.startsWith('{') ? JSON.parse(stdout) : stdout;
}

/** Initializes the first node. The others join and unseal by themselves. */
async function form(cluster: Cluster): Promise<void> {
  const first = cluster.servers[0] as Site;
  const init = await vault(first, 'operator', 'init', '-recovery-shares=3', '-recovery-threshold=2');
  for (const site of cluster.servers)
    Object.assign(site, { keys: init.recovery_keys_b64, rootToken: init.root_token });
  await settled(cluster);
}

async function operationToken(site: Site): Promise<string> {
  const ceremony = ['operator', 'generate-root', '-dr-token'];
  const { nonce, otp } = await vault(site, ...ceremony, '-init');
  let encoded = '';
  for (const key of site.keys.slice(0, 2))
    encoded = (await vault(site, ...ceremony, `-nonce=${nonce}`, key)).encoded_token;
  return (await vault(site, ...ceremony, `-decode=${encoded}`, `-otp=${otp}`)).token;
}

test('the data survives the loss of a node, a site and a key service; only the last needs key holders', async (t) => {
  const service = await startSite(t, 'key-service');
  const [sealOfA, sealOfB] = [staticSeal(), await transitSeal(service)];
  const a = await startRaftNodes(t, 'a', 3, { node: () => ({ extraConfig: sealOfA }) });
  const b = await startRaftNodes(t, 'b', 3, {
    etcd: needBundledEtcd(),
    node: () => ({ extraConfig: sealOfB }),
  });
  await Promise.all([a, b].map(form));

  const primary = await a.serving();
  await vault(primary, 'secrets', 'enable', '-path=secret', 'kv-v2');
  await vault(primary, 'write', '-f', 'sys/replication/dr/primary/enable');
  const { wrap_info } = await vault(primary, 'write', 'sys/replication/dr/primary/secondary-token', 'id=b');
  const enable = [`token=${wrap_info.token}`, `ca_file=${primary.node.tls.caFile}`];
  await vault(await b.serving(), 'write', 'sys/replication/dr/secondary/enable', ...enable);
  for (const site of b.servers) site.useKeysOf(primary);

  const written: string[] = [];
  /** Reads all earlier secrets, and writes another. */
  const hasAll = async (site: Site, next: string): Promise<void> => {
    for (const name of written)
      assert.equal((await vault(site, 'read', `secret/data/${name}`)).data.data.after, name);
    await vault(site, 'kv', 'put', '-mount=secret', next, `after=${next}`);
    written.push(next);
  };
  await hasAll(primary, 'set-up');

  await primary.node.stop('SIGKILL');
  await hasAll(await a.serving(), 'node');
  await assertIntact(a);
  await settled(a, b);

  await a.stop('SIGKILL');
  const promoted = await leaderOf(b);
  await vault(
    promoted,
    'write',
    'sys/replication/dr/secondary/promote',
    `dr_operation_token=${await operationToken(promoted)}`,
  );
  await hasAll(await b.serving(), 'site');
  await settled(b);

  await Promise.all([service, ...b.servers].map(({ node }) => node.stop('SIGKILL')));
  await Promise.all(b.servers.map(({ node }) => node.start()));
  for (const site of b.servers) {
    assert.equal((await site.sealStatus()).sealed, true);
    for (const key of site.keys.slice(0, 2))
      await vault(site, 'write', 'sys/unseal', `key=${key}`, 'recover=true');
    await site.becomesUnsealed();
  }
  await hasAll(await b.serving(), 'key-service');
  await settled(b);
  await assertIntact(b);
});
