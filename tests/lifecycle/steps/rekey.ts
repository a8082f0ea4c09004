/** The key holders replace their unseal keys or recovery keys. That replaces the root key too. */
import { replaceRootKey, replaceShares } from '../root-key.ts';
import type { Step } from '../step.ts';

export const rekey: Step = {
  name: 'rekey',
  onRelease: true,
  async run(deployment, random) {
    const { primary } = deployment;
    const server = await primary.active();
    await replaceRootKey(deployment, random, () => replaceShares(primary, server));
  },
};
