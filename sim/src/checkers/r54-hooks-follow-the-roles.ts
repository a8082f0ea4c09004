import type { HookEvent } from '@holdfast/api/hooks';
import { until } from '../actors/operator.ts';
import type { Machine } from '../world/machine.ts';
import type { Invariant } from './checker.ts';

/** Two retries at the longest backoff. */
const DELIVERY_MS_MAX = 65_000;

export const R54: Invariant = {
  id: 'R54',
  sentence:
    "A hook gets each cluster's role changes in the order of their epochs, and in the end its current role. No cluster announces an epoch as primary that it did not open.",
  watch(world) {
    const { failovers, history } = world;
    const sent = new Map<string, HookEvent>();
    const taken = new Map<string, HookEvent>();
    const isTold = (machine: Machine) => {
      const { role, epoch } = taken.get(machine.name) ?? {};
      const isCurrent = epoch === history.standing(machine.name)?.head.epoch.counter;
      return isCurrent && role === machine.vault?.core.replication.drMode();
    };
    return {
      hooked({ site, event, isTaken }) {
        const { type, epoch, sequence } = event;
        // An old disk has an old journal.
        const last = world.rolledBack.has(site) ? undefined : sent.get(site);
        sent.set(site, event);
        if (isTaken) taken.set(site, event);
        if (last !== undefined && (epoch < last.epoch || sequence < last.sequence))
          world.violate(
            'R54',
            `${site} sends ${type} of epoch ${epoch} after ${last.type} of epoch ${last.epoch}`,
          );
        const opened = failovers.promotions.some(
          ({ to, fact }) => to.name === site && fact.record.epoch.counter === epoch,
        );
        if (type === 'dr.promote' && !opened)
          world.violate('R54', `${site} announces epoch ${epoch}, which it did not open`);
      },
      async phaseEnded(phase) {
        if (phase !== 'liveness') return;
        for (const machine of world.machines) {
          if (await until(world, DELIVERY_MS_MAX, () => isTold(machine))) continue;
          const { type, epoch } = taken.get(machine.name) ?? {};
          return world.violate(
            'R54',
            `the last event of ${machine.name} is ${type} of epoch ${epoch}, and not its role`,
          );
        }
      },
    };
  },
};
