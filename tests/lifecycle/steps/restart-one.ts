/** Any one node stops cleanly and starts again. */
import type { Step } from '../step.ts';

export const restartOne: Step = {
  name: 'restart-one',
  onRelease: true,
  run: (deployment, random) =>
    deployment.onSome(random, (cluster, own) => cluster.restart([own.pick(cluster.servers)])),
};
