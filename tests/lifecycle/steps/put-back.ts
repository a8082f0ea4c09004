/** Puts back all stranded writes, and drops their sets. */

import { DR } from '../../../tools/cluster/builder.ts';
import type { Cluster } from '../cluster.ts';
import { checkRestoredFilter } from '../lost-filter.ts';
import type { Step } from '../step.ts';

export const putBack: Step = {
  name: 'put-back',
  obstacle: ({ stranded }) =>
    ({
      none: 'no writes are stranded',
      unreachable: 'the cluster with the stranded writes is down',
      reachable: false as const,
    })[stranded],
  effect: () => ({ stranded: 'none' }),
  async run(deployment, random) {
    const { primary, secondary, clients } = deployment;
    const server = random.pick(primary.servers);
    const { sets } = await server.read(`${DR}/put-back`);
    let isComplete = true;
    for (const { id } of sets) {
      const { data } = await server.must('POST', `${DR}/put-back/${id}`, { all: true });
      isComplete &&= data.complete;
      // The clients keep the path that the mount has now, so the writes that were made at another one need their destination.
      await server.must('POST', `${DR}/put-back/${id}`, { all: true, to: clients.movingPath });
    }
    clients.model.putBack(isComplete);
    await checkRestoredFilter(deployment);
    await clients.verify(server, clients.model.unread());
    await dropSets(primary, `${DR}/stranded`);
    if (secondary) await dropSets(secondary, `${DR}/secondary/stranded`);
  },
};

async function dropSets(cluster: Cluster, path: string): Promise<void> {
  for (const { id } of (await cluster.operate('GET', path)).data.sets)
    await cluster.operate('DELETE', `${path}/${id}`);
}
