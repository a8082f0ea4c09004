/** Rebuilds the Merkle index, without `force`. */
import { DR } from '../../../tools/cluster/builder.ts';
import type { Step } from '../step.ts';

export const reindex: Step = {
  name: 'reindex',
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster) => {
      await cluster.operate(
        'POST',
        `${cluster === deployment.secondary ? `${DR}/secondary` : 'sys/replication'}/reindex`,
        {},
      );
    }),
};
