/** Restores the last snapshot on the present primary. Only a rekey since then is a reason for `-force` or `-keep-keys`. */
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
    const server = random.pick(primary.servers);
    const keepsKeys = random.chance(0.5);
    const flags = snapshot.keys === primary.keys ? [] : [keepsKeys ? '-keep-keys' : '-force'];
    await server.command('operator', 'raft', 'snapshot', 'restore', ...flags, snapshot.file);
    deployment.restored(keepsKeys ? { ...snapshot, keys: primary.keys } : snapshot);
  },
};
