/** The active node, any node or all nodes get SIGKILL, and start again. */
import type { Step } from '../step.ts';

export const kill: Step = {
  name: 'kill',
  onRelease: true,
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster, own) => {
      const victims = own.pick([[await cluster.active()], [own.pick(cluster.servers)], cluster.servers]);
      await cluster.stop('SIGKILL', victims);
      await cluster.resume(victims);
    }),
};
