import { STAYS_SEALED } from '../world/seal.ts';
import type { Invariant } from './checker.ts';

export const R37: Invariant = {
  id: 'R37',
  sentence:
    'A restarted cluster unseals itself while its key service works, and its recovery keys open it when that service is lost.',
  watch(world) {
    if (world.scenario.seals !== true) return {};
    return {
      booted(machine, problem) {
        if (problem?.includes(STAYS_SEALED) || problem?.includes('none of the known shares'))
          world.violate('R37', `${machine.name} does not open: ${problem}`);
      },
    };
  },
};
