import { succeeded } from '../world/api.ts';
import type { Fact } from '../world/history.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** Allows for rounding to whole seconds and for the round trip, in ms. */
const SLACK_MS = 2000;
const FREEZE_MS_MAX = 12_000;

export const R26: Invariant = {
  id: 'R26',
  sentence:
    'No restart, failover or clock jump extends a token by more than the clock skew, unless `token_grace` is on or a renewal is assumed (R58).',
  watch: (world) => {
    let lowest = Number.POSITIVE_INFINITY;
    let highest = Number.NEGATIVE_INFINITY;
    const look = () => {
      for (const { clock } of world.machines) {
        lowest = Math.min(lowest, clock.offset);
        highest = Math.max(highest, clock.offset);
      }
    };
    /** When each machine last accepted a backward step of its clock. */
    const setBackAt = new Map<string, number>();
    return {
      committed: look,
      logged({ name }, _level, message) {
        if (message.includes('system time was set back')) setBackAt.set(name, world.now);
      },
      answered(machine, request, reply) {
        look();
        const operation = world.operations.of(request);
        if (operation?.kind !== 'use' || !succeeded(reply)) return;
        const made = world.operations.all.find(
          (other) =>
            other.kind === 'token' &&
            (other.body['auth'] as { accessor?: string } | undefined)?.accessor === operation.subject,
        );
        if (made === undefined) return;
        const freezes = world.injected.get('clock-freeze') ?? 0;
        // A process may go back behind a time that it has seen only after logging that it does.
        const same =
          (setBackAt.get(machine.name) ?? -1) < made.invoked &&
          made.machine === machine &&
          made.start === machine.starts &&
          operation.start === made.start;
        const skew = same ? 0 : highest - lowest + FREEZE_MS_MAX * freezes;
        const life = Number(made.value) * 1000;
        const promotions = world.scenario.witness ? world.failovers.promotions : [];
        const renewed = promotions.reduce(
          (since, { fact }) =>
            lastEntryBefore(world, fact) < since + life + skew + SLACK_MS
              ? Math.max(since, fact.time)
              : since,
          made.answered ?? made.invoked,
        );
        const age = operation.invoked - renewed;
        if (age > life + skew + (same ? 0 : SLACK_MS)) {
          world.violate('R26', `#${operation.number} used a token of ${life} ms after ${age.toFixed(0)} ms`);
        }
      },
    };
  },
};

/** When the last WAL entry was written that a promoted cluster had. */
function lastEntryBefore({ history }: World, opening: Fact): number {
  return history.records.get(opening.record.previousHash)?.time ?? 0;
}
