/** An active node serves from its memory. Only another node, or a restart, shows what it has stored. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { until } from '../../../tools/cluster/node.ts';
import { settled } from '../../../tools/cluster/settled.ts';
import type { Site } from '../site.ts';
import { insist, type Nodes, unseal } from './cluster.ts';
import { sealStatus } from './raft-cluster.ts';

type Cluster = Pick<Nodes, 'sites'>;

/** The active node, also of a DR secondary or a fenced primary. */
export function leaderOf({ sites }: Cluster): Promise<Site> {
  return until('a node is active', async () => {
    for (const site of sites.filter(({ node }) => node.running))
      if ((await site.call('GET', 'sys/leader')).json.is_self) return site;
    return undefined;
  });
}

/** Stops all nodes, then starts and unseals them. Returns the active one. */
export async function restartAll({ sites }: Cluster): Promise<Site> {
  for (const code of await Promise.all(sites.map(({ node }) => node.stop()))) assert.equal(code, 0);
  await Promise.all(sites.map(({ node }) => node.start()));
  for (const site of sites) if (!(await sealStatus(site)).recovery_seal) await unseal(site);
  await settled(sites);
  return leaderOf({ sites });
}

/** Steps the active node down, and returns its successor. */
export async function handOver({ sites }: Cluster): Promise<Site> {
  const former = await leaderOf({ sites });
  // It becomes active again when no other node is ready yet.
  return until('another node is active', async () => {
    const active = await leaderOf({ sites });
    if (active !== former) return active;
    await insist(former, 'sys/step-down', {});
    await until('it has stepped down', async () => !(await former.call('GET', 'sys/leader')).json.is_self);
    return undefined;
  });
}

/** The stored data matches its Merkle index, and no node has ever found otherwise. A DR secondary needs `operationToken`. */
export async function assertIntact({ sites }: Cluster, operationToken?: string): Promise<void> {
  const active = await leaderOf({ sites });
  const { data } = await (operationToken === undefined
    ? insist(active, 'sys/replication/merkle-check', {})
    : insist(active, 'sys/replication/dr/secondary/merkle-check', { dr_operation_token: operationToken }));
  assert.equal(data.merkle_corruption_report.corrupted_root, false);
  for (const { node } of sites)
    assert.deepEqual(
      readFileSync(node.logFile, 'utf8').match(/^.*(is damaged|Merkle tree is being rebuilt).*$/gm),
      null,
      node.name,
    );
}
