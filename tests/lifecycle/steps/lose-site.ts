/** The primary dies, the DR secondary promotes itself, and the former primary returns and follows. No command is given for either. */

import { eventually } from '../../../tools/cluster/eventually.ts';
import { checkArmed, configure, obstacleUnlessArmed, TIMING, untilReported } from '../auto-failover.ts';
import type { Cluster } from '../cluster.ts';
import type { Step } from '../step.ts';
import { fencingOf } from './follow.ts';
import { obstacleToTakeover } from './switchover.ts';

export const loseSite: Step = {
  name: 'lose-site',
  obstacle: (now, shape) => obstacleToTakeover(now, shape) || obstacleUnlessArmed(now),
  effect: ({ nodes, otherNodes }) => ({ nodes: otherNodes, otherNodes: nodes, stranded: 'reachable' }),
  strands: true,
  explains: ({ primary }) => [fencingOf(primary)],
  async run(deployment, random) {
    const { primary, other, clients } = deployment;
    // The delay has to outlast the write lease, and an election.
    await configure(deployment, { delay: primary.servers.length > 1 ? 2 * TIMING.ttl : TIMING.ttl + 1 });
    await checkArmed(deployment);
    // With no loss allowed, the DR secondary has these writes without anybody waiting for it.
    if (deployment.autoFailover?.max_loss === 0) await clients.work(await primary.active(), random);
    const replicated = clients.model.checkpoint();
    await primary.stop('SIGKILL');
    await becomes(other, 'primary');
    deployment.swap();
    clients.model.rollBack(replicated);

    await primary.resume();
    await becomes(primary, 'secondary');
    primary.drToken = deployment.batchToken;
    await deployment.settle();
    await untilReported(deployment, { armed: false, last_failover: { from: primary.name, to: other.name } });
    // A write of the mode ends the cooldown.
    await configure(deployment, { ...TIMING, mode: 'on' });
  },
};

async function becomes(cluster: Cluster, mode: string): Promise<void> {
  await eventually(
    async () => (await cluster.active()).drStatus(),
    (status) => status.mode === mode && status.role !== 'fenced',
  );
}
