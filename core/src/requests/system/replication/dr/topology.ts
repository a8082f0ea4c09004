import { sysReplicationDrTopology } from '@holdfast/api/endpoints/sys-replication-history';
import type { TopologyNode } from '@holdfast/api/history';
import { type Core, type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

const read: SystemHandler<typeof sysReplicationDrTopology> = async (context) => {
  await checkListener(context);
  const [clusters, nodes] = await Promise.all([context.core.replication.topology(), ownNodes(context.core)]);
  return {
    data: {
      clusters: clusters.map((cluster) => (cluster.this_cluster ? { ...cluster, nodes } : cluster)),
      ...(await context.core.replication.autoFailover.fields()),
    },
  };
};

export async function ownNodes({ ha }: Core): Promise<readonly TopologyNode[]> {
  return (await ha.members()).map(({ clusterAddress, apiAddress, active, sealed }) => ({
    address: clusterAddress || apiAddress,
    state: active ? 'active' : sealed ? 'sealed' : 'standby',
  }));
}

export const replicationDrTopologyRoute = systemRoute(sysReplicationDrTopology, { read });
