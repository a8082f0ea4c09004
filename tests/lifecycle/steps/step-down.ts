/** Another node becomes active. */
import type { Step } from '../step.ts';

export const stepDown: Step = {
  name: 'step-down',
  onRelease: true,
  obstacle: ({ nodes }) => nodes === 1 && 'there is no standby node',
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster) => {
      if (cluster.servers.length > 1) await cluster.stepDown();
    }),
};
