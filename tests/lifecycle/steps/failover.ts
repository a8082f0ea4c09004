/** The primary dies, often with writes that the DR secondary lacks, and that one takes over. */
import { loseFilter, losePerformanceSecondary } from '../lost-filter.ts';
import type { Step } from '../step.ts';
import { obstacleToTakeover } from './switchover.ts';

export const failover: Step = {
  name: 'failover',
  obstacle: obstacleToTakeover,
  effect: ({ nodes, otherNodes }) => ({
    nodes: otherNodes,
    otherNodes: nodes,
    hasSecondary: false,
    stranded: 'unreachable',
  }),
  strands: true,
  async run(deployment, random) {
    const { primary, other, clients } = deployment;
    const replicated = clients.model.checkpoint();
    const isBehind = random.chance(0.6);
    const isUnseen = isBehind && random.chance(0.5) && (await losePerformanceSecondary(deployment));
    if (isBehind) {
      await other.stop('SIGKILL');
      await clients.work(await primary.active(), random);
    }
    const lost =
      isBehind &&
      (await (await primary.active()).must('POST', 'pki/issue/web', { common_name: 'app.example.com' })).data;
    const decideFilter = isBehind ? await loseFilter(deployment, isUnseen) : undefined;
    await primary.stop('SIGKILL');
    if (isBehind) await other.resume();
    await deployment.workflow('failover');
    deployment.swap();
    clients.model.failOver(replicated);
    await decideFilter?.();
    if (lost)
      await (await deployment.primary.active()).must('POST', 'pki/revoke', {
        serial_number: lost.serial_number,
      });
  },
};
