/** sys/replication/topology: lists the clusters that this one knows, the replication links between them, and this cluster's nodes. */
import { sysReplicationTopology } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../kernel/core.ts';
import { ownNodes } from './dr/topology.ts';
import { checkListener } from './status.ts';

export const replicationTopologyRoute = systemRoute(sysReplicationTopology, {
  async read(context) {
    await checkListener(context);
    const { core } = context;
    const [{ clusters, links }, nodes] = await Promise.all([
      core.replication.performanceMonitor.topology(),
      ownNodes(core),
    ]);
    return {
      data: {
        clusters: clusters.map((cluster) => (cluster.this_cluster ? { ...cluster, nodes } : cluster)),
        links,
        ...(await core.replication.autoFailover.fields()),
      },
    };
  },
});
