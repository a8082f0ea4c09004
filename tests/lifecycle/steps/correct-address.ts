/** The serving primary is given a wrong `primary_cluster_addr`, and then loses it again. Its secondary follows both changes. */
import { DR } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import type { Step } from '../step.ts';

/** Nothing listens on this port. */
const WRONG = 'https://127.0.0.1:1';

export const correctAddress: Step = {
  name: 'correct-address',
  obstacle: ({ hasSecondary }) => !hasSecondary && 'there is no DR secondary',
  async run({ primary, other }) {
    for (const address of [WRONG, '']) {
      await primary.operate('POST', `${DR}/primary/enable`, { primary_cluster_addr: address });
      await eventually(
        () => other.operate('GET', `${DR}/status`),
        ({ data }) => data.known_primary_cluster_addrs.includes(WRONG) === (address === WRONG),
      );
    }
  },
};
