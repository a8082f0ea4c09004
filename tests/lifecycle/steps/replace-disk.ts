/** A Raft node loses its disk, and joins again under the same ID. */
import type { Step } from '../step.ts';

export const replaceDisk: Step = {
  name: 'replace-disk',
  obstacle: ({ nodes }, { storage }) =>
    storage === 'raft' ? nodes < 3 && 'the other nodes would have no quorum' : 'the nodes store no data',
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster, own) => {
      if (cluster.servers.length < 3) return;
      const server = own.pick(cluster.servers);
      cluster.forget(server);
      await server.stop();
      await server.wipe();
      await cluster.join(server);
    }),
};
