/** The key holders replace their unseal keys or recovery keys. Once no cluster runs a release, that replaces the root key too. */
import { replaceRootKey, replaceShares } from '../root-key.ts';
import type { Step } from '../step.ts';

export const rekey: Step = {
  name: 'rekey',
  fromFormat: 1,
  async run(deployment, random) {
    const { primary } = deployment;
    const server = await primary.active();
    if (deployment.clusters().some(({ software }) => software.isReleased))
      await replaceShares(primary, server);
    else await replaceRootKey(deployment, random, () => replaceShares(primary, server));
  },
};
