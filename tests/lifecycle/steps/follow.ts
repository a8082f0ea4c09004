/** The former primary returns, is fenced, and becomes the DR secondary. */

import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Cluster } from '../cluster.ts';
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
  async run(deployment) {
    const { primary, other } = deployment;
    await other.resume();
    await eventually(
      async () => (await other.active()).drStatus(),
      ({ role }) => role === 'fenced',
    );
    await deployment.workflow('follow', {
      primary_token: deployment.production?.onCallToken ?? primary.token,
    });
    other.drToken = deployment.batchToken;
  },
};
