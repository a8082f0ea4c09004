/** Steps on the nodes of a cluster. An active node serves from its memory: only another node, or a restart, shows what it has stored. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Site } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../../../tools/cluster/cluster.ts';
import { until } from '../../../tools/cluster/node.ts';
import { voterCount } from '../../../tools/cluster/raft.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import { insist } from '../../../tools/cluster/site.ts';

type Nodes = Pick<Cluster, 'servers'>;

export async function unseal(site: Site): Promise<void> {
  for (const key of site.keys.slice(0, site.threshold)) await insist(site, 'sys/unseal', { key });
}

/** A standby node of a new secondary seals itself, because its keys were replaced by those of `primary`. */
export async function unsealWithKeysOf(primary: Site, standby: Site): Promise<void> {
  const isSealed = async () => (await standby.must('GET', 'sys/seal-status')).sealed;
  await until(`${standby.node.name} seals itself`, isSealed);
  await unseal(standby.useKeysOf(primary));
}

/** Waits until a cluster that is no DR secondary has exactly `count` voters. */
export async function hasVoters(raft: Cluster, count: number): Promise<void> {
  await until(`the cluster has ${count} voters`, async () => {
    const { json } = await (await raft.serving()).call('GET', 'sys/storage/raft/configuration');
    return voterCount(json) === count;
  });
}

/** The active node, also of a DR secondary or a fenced primary. */
export function leaderOf({ servers }: Nodes): Promise<Site> {
  return until('a node is active', async () => {
    for (const site of servers.filter(({ node }) => node.running))
      if ((await site.call('GET', 'sys/leader')).json.is_self) return site;
    return undefined;
  });
}

/** Stops all nodes, then starts and unseals them. Returns the active one. */
export async function restartAll({ servers }: Nodes): Promise<Site> {
  for (const code of await Promise.all(servers.map(({ node }) => node.stop()))) assert.equal(code, 0);
  await Promise.all(servers.map(({ node }) => node.start()));
  for (const site of servers) if (!(await site.sealStatus()).recovery_seal) await unseal(site);
  await settled(servers);
  return leaderOf({ servers });
}

/** Steps the active node down, and returns its successor. */
export async function handOver({ servers }: Nodes): Promise<Site> {
  const former = await leaderOf({ servers });
  // It becomes active again when no other node is ready yet.
  return until('another node is active', async () => {
    const active = await leaderOf({ servers });
    if (active !== former) return active;
    await insist(former, 'sys/step-down', {});
    await until('it has stepped down', async () => !(await former.call('GET', 'sys/leader')).json.is_self);
    return undefined;
  });
}

/** The stored data matches its Merkle index, and no node has ever found otherwise. A DR secondary needs `operationToken`. */
export async function assertIntact({ servers }: Nodes, operationToken?: string): Promise<void> {
  const active = await leaderOf({ servers });
  const { data } = await (operationToken === undefined
    ? insist(active, 'sys/replication/merkle-check', {})
    : insist(active, 'sys/replication/dr/secondary/merkle-check', { dr_operation_token: operationToken }));
  assert.equal(data.merkle_corruption_report.corrupted_root, false);
  for (const { node } of servers)
    assert.deepEqual(
      readFileSync(node.logFile, 'utf8').match(/^.*(is damaged|Merkle tree is being rebuilt).*$/gm),
      null,
      node.name,
    );
}
