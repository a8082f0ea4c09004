/**
 * sys/replication/dr/topology: lists the clusters of the replication set and their nodes. With `health=true` and a valid token,
 * it also probes each node.
 */
import { sysReplicationDrTopology } from '@holdfast/api/endpoints/sys-replication-history';
import type { TopologyCluster, TopologyNode } from '@holdfast/api/history';
import { apiAddressesOf } from '@holdfast/api/node-health';
import { hasValidToken } from '../../../kernel/authorization/status-reader.ts';
import { type Core, type SystemHandler, systemRoute } from '../../../kernel/core.ts';
import { nodesOf } from '../doctor/node.ts';
import { checkListener } from '../status.ts';

const read: SystemHandler<typeof sysReplicationDrTopology> = async (context) => {
  await checkListener(context);
  const { core, request, fields } = context;
  const probes = fields.health === true && (await hasValidToken(core, request));
  const [known, nodes] = await Promise.all([core.replication.locator.topology(), ownNodes(core)]);
  const clusters = known.map((cluster) => (cluster.this_cluster ? { ...cluster, nodes } : cluster));
  return {
    data: {
      clusters: probes ? await Promise.all(clusters.map((cluster) => withHealth(core, cluster))) : clusters,
      ...(await core.replication.autoFailover.fields()),
    },
  };
};

async function withHealth(core: Core, cluster: TopologyCluster): Promise<TopologyCluster> {
  const addresses = cluster.this_cluster
    ? await ownApiAddresses(core, cluster.api_address)
    : apiAddressesOf(
        cluster.api_address,
        cluster.nodes.map(({ address }) => address),
      );
  return {
    ...cluster,
    health: await Promise.all(addresses.map((one) => core.replication.locator.nodeHealth(one))),
  };
}

/**
 * Returns the API address of each node of this cluster. They are derived from the cluster addresses if one is unknown (the node
 * sends no heartbeat) or shared by several nodes (a load balancer).
 */
async function ownApiAddresses(core: Core, active: string): Promise<readonly string[]> {
  const nodes = await nodesOf(core);
  const known = new Set(nodes.map(({ api_address }) => api_address).filter(Boolean));
  return known.size === nodes.length
    ? [...known]
    : apiAddressesOf(
        active,
        nodes.map(({ cluster_address }) => cluster_address),
      );
}

/** Returns the address and state of each node of this cluster. */
export async function ownNodes({ ha }: Core): Promise<readonly TopologyNode[]> {
  return (await ha.members()).map(({ clusterAddress, apiAddress, active, sealed }) => ({
    address: clusterAddress || apiAddress,
    state: active ? 'active' : sealed ? 'sealed' : 'standby',
  }));
}

export const replicationDrTopologyRoute = systemRoute(sysReplicationDrTopology, { read });
