/** All nodes of a cluster stop cleanly, together or one by one, and start again. */
import type { Step } from '../step.ts';

export const restartAll: Step = {
  name: 'restart-all',
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster, own) => {
      if (own.chance(0.7)) await cluster.stop();
      else for (const server of cluster.servers) await server.stop();
      await cluster.resume();
    }),
};
