/** The key holders replace their unseal keys or recovery keys. Once no cluster runs a release, that replaces the root key too. */
import assert from 'node:assert/strict';
import type { Cluster } from '../cluster.ts';
import { replaceRootKey } from '../root-key.ts';
import type { Server } from '../server.ts';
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

async function replaceShares(primary: Cluster, server: Server): Promise<void> {
  const path = primary.seal === '' ? 'sys/rekey' : 'sys/rekey-recovery-key';
  let answer = await server.must('PUT', `${path}/init`, {
    secret_shares: primary.keys.length,
    secret_threshold: primary.threshold,
  });
  const { nonce } = answer;
  for (const key of primary.keys.slice(-primary.threshold))
    answer = await server.must('PUT', `${path}/update`, { key, nonce });
  assert.ok(answer.complete, 'a quorum of shares did not complete the rekey');
  primary.use(answer.keys_base64);
}
