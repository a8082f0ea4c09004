/** A cluster changes from Shamir to an auto seal, or from that to Shamir or another key, as docs/auto-unseal.md describes. */

import { staticSeal } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Step } from '../step.ts';

export const migrateSeal: Step = {
  name: 'migrate-seal',
  obstacle: (_, { production }) => production === true && 'the generated files stay unchanged',
  run: (deployment, random) =>
    deployment.onSome(random, async (cluster, own) => {
      const next =
        cluster.seal === '' || own.chance(0.3) ? staticSeal(deployment.clients.newName('key')) : '';
      cluster.seal = `${cluster.seal.replace('{', '{\n  disabled = "true"')}\n${next}`;
      const former = await cluster.restartStandbys();
      if (cluster.servers.length === 1) await cluster.restart();
      else if ((await cluster.active()) === former) await cluster.stepDown();
      await eventually(
        async () => (await cluster.active()).must('GET', 'sys/seal-status'),
        (status) => !status.migration && status.recovery_seal === (next !== ''),
      );
      cluster.seal = next;
      if (cluster.servers.length > 1) await cluster.restart([former]);
    }),
};
