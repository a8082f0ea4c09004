/** A new node joins each cluster of the DR pair. The first join converts a single Raft node. */
import type { Step } from '../step.ts';

export const join: Step = {
  name: 'join',
  obstacle: ({ nodes }, shape) => nodes === shape.nodes.max && 'the shape allows no more nodes',
  effect: ({ nodes, otherNodes, hasSecondary }, shape) => ({
    nodes: nodes + 1,
    otherNodes: hasSecondary ? Math.min(otherNodes + 1, shape.nodes.max) : otherNodes,
  }),
  async run({ primary, secondary, shape }) {
    await Promise.all(
      [primary, shape.smallSecondary ? undefined : secondary].map(async (cluster) => {
        if (cluster === undefined || cluster.servers.length === shape.nodes.max) return;
        // By default a fourth voter waits for 10 s.
        if (cluster.isRaft && cluster.servers.length >= 3)
          await cluster.operate('POST', 'sys/storage/raft/autopilot/configuration', {
            server_stabilization_time: '1s',
          });
        await cluster.join();
      }),
    );
  },
};
