/** Restores the last snapshot on the present primary. Only a rekey since then is a reason for `-force`. */
import assert from 'node:assert/strict';
import type { Step } from '../step.ts';

export const restoreSnapshot: Step = {
  name: 'restore-snapshot',
  obstacle: ({ hasSnapshot }) => !hasSnapshot && 'there is no snapshot',
  effect: () => ({ stranded: 'reachable' }),
  strands: true,
  async run(deployment, random) {
    const { primary, snapshot } = deployment;
    assert.ok(snapshot);
    const force = snapshot.keys === primary.keys ? [] : ['-force'];
    await random
      .pick(primary.servers)
      .command('operator', 'raft', 'snapshot', 'restore', ...force, snapshot.file);
    deployment.restored(snapshot);
  },
};
