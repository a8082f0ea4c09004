import { SEALED_ROOT_KEY } from '@holdfast/core/storage/barrier/barrier';
import { succeeded, warningsOf } from '../world/api.ts';
import type { Invariant } from './checker.ts';
import { lastWrite, watchHolders } from './key-facts.ts';

export const R35: Invariant = {
  id: 'R35',
  sentence:
    'The key shares that the operator was last told to keep unseal every cluster of the replication set.',
  watch(world) {
    if (world.scenario.keys !== 'rekeys') return {};
    const { committed, besides } = watchHolders(world);
    return {
      committed,
      answered(machine, { path }, reply) {
        if (!path.startsWith('sys/rekey/') || reply.kind !== 'answered' || !succeeded(reply)) return;
        const isInstalled = reply.body['complete'] === true && reply.body['verification_required'] !== true;
        const others = besides(machine, lastWrite(world, machine, SEALED_ROOT_KEY));
        if (isInstalled && others < world.machines.length - 1 && warningsOf(reply).length === 0)
          world.violate('R35', `a cluster lacks the rekey of ${machine.name}, which does not say so`);
      },
      booted(machine, problem) {
        if (problem?.includes('none of the known shares'))
          world.violate('R35', `the shares that were to be kept do not open ${machine.name}`);
      },
    };
  },
};
