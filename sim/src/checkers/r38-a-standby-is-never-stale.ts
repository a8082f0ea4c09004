import { dataOf, succeeded } from '../world/api.ts';
import type { Operation, OperationKind } from '../world/operations.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

const DECIDED_BY: Readonly<Partial<Record<OperationKind, readonly OperationKind[]>>> = {
  read: ['put', 'delete'],
  use: ['revoke'],
};

export const R38: Invariant = {
  id: 'R38',
  sentence: 'A standby node that serves reads is never stale after an acknowledged write or revocation.',
  watch(world) {
    if (!world.scenario.standbyReads) return {};
    return {
      answeredByStandby(machine, request, reply) {
        const read = world.operations.of(request);
        if (read === undefined || reply.kind !== 'answered') return;
        world.count('read on a standby node');
        const last = lastChange(world, read);
        if (last === undefined) return;
        const isStale =
          last.kind === 'revoke'
            ? succeeded(reply)
            : [200, 404].includes(reply.status) && (dataOf(reply)['value'] ?? '') !== last.value;
        if (isStale)
          world.violate(
            'R38',
            `a standby node of ${machine.name} served #${read.number} without #${last.number}`,
          );
      },
    };
  },
};

/** The acknowledged call that decides what `read` returns. Undefined when another may decide, or a failover has lost it. */
function lastChange(world: World, read: Operation): Operation | undefined {
  const kinds = DECIDED_BY[read.kind];
  const last = world.operations.all.findLast(
    ({ kind, subject, outcome }) =>
      kinds?.includes(kind) && subject === read.subject && outcome !== 'refused',
  );
  const head = world.history.standing(read.machine.name)?.head;
  if (last?.fact === undefined || head === undefined || (last.answered ?? world.now) > read.invoked)
    return undefined;
  return world.history.holds(head, last.fact) ? last : undefined;
}
