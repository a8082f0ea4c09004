/** Any node leaves each cluster of the DR pair, the active one too. It is stopped before or after its removal. */
import type { Step } from '../step.ts';

export const remove: Step = {
  name: 'remove',
  obstacle: ({ nodes }, shape) => nodes === shape.nodes.min && 'the shape allows no fewer nodes',
  effect: ({ nodes, otherNodes, hasSecondary }, shape) => ({
    nodes: nodes - 1,
    otherNodes: hasSecondary ? Math.max(otherNodes - 1, shape.nodes.min) : otherNodes,
  }),
  async run({ primary, secondary, shape }, random) {
    await Promise.all(
      [primary, shape.smallSecondary ? undefined : secondary].map(async (cluster) => {
        if (cluster === undefined || cluster.servers.length === shape.nodes.min) return;
        const server = random.pick(cluster.servers);
        const stopsFirst = !cluster.isRaft || (cluster.servers.length > 2 && random.chance(0.5));
        const removePeer = () =>
          cluster.operate('POST', 'sys/storage/raft/remove-peer', { server_id: server.node.name });
        if (!stopsFirst) await removePeer();
        cluster.forget(server);
        await server.stop();
        if (stopsFirst && cluster.isRaft) await removePeer();
      }),
    );
  },
};
