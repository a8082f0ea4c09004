import type { Fact } from '../world/history.ts';
import type { Invariant } from './checker.ts';

export const R33: Invariant = {
  id: 'R33',
  sentence:
    'With a write lease that requires every secondary, a primary acknowledges no write made after one of them was promoted.',
  watch(world) {
    if (world.scenario.safety?.writeLease?.secondaries !== world.scenario.clusters - 1) return {};
    /** The first WAL entry of the highest epoch. */
    let opening: Fact | undefined;
    const epochOf = (fact: Fact | undefined) => fact?.record.epoch.counter ?? 0;
    return {
      committed({ fresh }) {
        for (const fact of fresh) if (epochOf(fact) > epochOf(opening)) opening = fact;
      },
      answered(machine, request) {
        const { fact, number } = world.operations.of(request) ?? {};
        if (fact === undefined || opening === undefined || epochOf(fact) >= epochOf(opening)) return;
        if (fact.time > opening.time)
          world.violate(
            'R33',
            `${machine.name} wrote and acknowledged #${number} after the promotion of ${opening.origin}`,
          );
      },
    };
  },
};
