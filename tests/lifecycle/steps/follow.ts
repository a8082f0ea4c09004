/** The former primary returns, is fenced, is sometimes demoted, and becomes the DR secondary. Its lost revocations then apply. */

import { DR } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Cluster } from '../cluster.ts';
import { VALID } from '../model.ts';
import type { Step } from '../step.ts';

export function fencingOf({ name }: Cluster): RegExp {
  return new RegExp(`^${name}-.* this cluster is fenced(?::|, because) another .* was promoted`);
}

export const follow: Step = {
  name: 'follow',
  obstacle: ({ hasSecondary }) => hasSecondary && 'no former primary is down',
  effect: ({ stranded }) => ({ hasSecondary: true, stranded: stranded === 'none' ? 'none' : 'reachable' }),
  explains: ({ other, hasRestoredKeys }) => [
    fencingOf(other),
    ...(hasRestoredKeys ? [new RegExp(`^${other.name}-.* The rekey of .* never reached`)] : []),
  ],
  async run(deployment, random) {
    const { primary, other, clients } = deployment;
    await other.resume();
    await eventually(
      async () => (await other.active()).drStatus(),
      ({ role }) => role === 'fenced',
    );
    // As on-call does in a split brain.
    if (deployment.production && random.chance(0.5)) {
      const server = await other.active();
      const token = deployment.production.onCallToken;
      await server.must(
        'POST',
        `${DR}/primary/demote`,
        { cluster: (await server.drStatus()).cluster_name },
        { token },
      );
      await eventually(
        async () => (await other.active()).drStatus(),
        ({ role }) => role === 'replaced',
      );
    }
    await deployment.workflow('follow', {
      primary_token: deployment.production?.onCallToken ?? primary.token,
    });
    other.drToken = deployment.batchToken;
    for (const holding of clients.model.rejoin())
      await eventually(
        async () => clients.read(await primary.active(), holding),
        (state) => state !== VALID,
      );
  },
};
