/** The key holders replace their unseal keys or recovery keys. */
import assert from 'node:assert/strict';
import { SHARES, THRESHOLD } from '../cluster.ts';
import type { Step } from '../step.ts';

export const rekey: Step = {
  name: 'rekey',
  fromFormat: 1,
  async run({ primary }) {
    const server = await primary.active();
    const path = primary.seal === '' ? 'sys/rekey' : 'sys/rekey-recovery-key';
    let answer = await server.must('PUT', `${path}/init`, {
      secret_shares: SHARES,
      secret_threshold: THRESHOLD,
    });
    const { nonce } = answer;
    for (const key of primary.keys.slice(-THRESHOLD))
      answer = await server.must('PUT', `${path}/update`, { key, nonce });
    assert.ok(answer.complete, 'a quorum of shares did not complete the rekey');
    primary.use(answer.keys_base64);
  },
};
