/** Saves a snapshot through any node of the primary. */
import { join } from 'node:path';
import type { Step } from '../step.ts';

export const snapshot: Step = {
  name: 'snapshot',
  onRelease: true,
  effect: () => ({ hasSnapshot: true }),
  async run(deployment, random) {
    const file = join(deployment.folder, deployment.clients.newName('snapshot'));
    await random.pick(deployment.primary.servers).command('operator', 'raft', 'snapshot', 'save', file);
    deployment.snapshot = deployment.saved(file);
  },
};
