/** The nodes of the demo's first cluster: one with a Shamir seal, or a Raft cluster with auto-unseal. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterNode } from '../cluster/node.ts';
import { createRaftNodes } from '../cluster/raft.ts';
import { isInstalled, needEtcd } from '../need.ts';

const NAME = 'cluster-a';

export async function createClusterA(
  folder: string,
  count: number,
  extraConfig: string,
): Promise<[ClusterNode, ...ClusterNode[]]> {
  if (count === 1) return [await ClusterNode.create({ name: NAME, folder: join(folder, NAME), extraConfig })];
  if (count === 2) throw new Error('a Raft cluster needs 3 nodes to survive the loss of one');
  // A static key stands in for a KMS.
  const keyFile = join(folder, 'seal.key');
  writeFileSync(keyFile, randomBytes(32), { mode: 0o600 });
  const seal = `seal "static" {\n  current_key_id = "demo"\n  current_key    = "file://${keyFile}"\n}`;
  const hasEtcd = process.env['HOLDFAST_ETCD'] !== undefined || isInstalled('etcd');
  const launch = hasEtcd ? {} : { env: { HOLDFAST_ETCD: needEtcd() } };
  const nodes = await createRaftNodes({
    cluster: NAME,
    folder,
    count,
    node: () => ({ extraConfig: `${seal}\n${extraConfig}`, launch }),
  });
  return nodes as [ClusterNode, ...ClusterNode[]];
}
