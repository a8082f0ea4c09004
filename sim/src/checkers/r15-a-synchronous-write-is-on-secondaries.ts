import type { Head } from '@holdfast/core/ledger/ledger';
import type { Fact } from '../world/history.ts';
import { type Operation, writes } from '../world/operations.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

export const R15: Invariant = {
  id: 'R15',
  sentence:
    'A success with `durability=remote:k` means that k secondaries have the write on disk; only a suspension gives less, and the answer says so.',
  watch(world) {
    const wanted = world.scenario.safety?.durability ?? 0;
    if (wanted === 0) return {};
    /** A secondary may confirm a record and be set to follow another primary before the answer leaves. */
    const left: { readonly name: string; readonly head: Head }[] = [];
    const hasHeld = (name: string, fact: Fact) =>
      [world.history.standing(name), ...left.filter((one) => one.name === name)].some(
        (one) => one !== undefined && world.history.holds(one.head, fact),
      );
    return {
      committed({ disk, before, after }) {
        if (after.repairing && before?.repairing === false) left.push({ name: disk.name, head: before.head });
      },
      answered(machine, request, reply) {
        const operation = world.operations.of(request);
        if (reply.kind !== 'answered' || operation?.outcome !== 'acknowledged' || !writes(operation.kind))
          return;
        if (machine.vault?.core.replication.drMode() !== 'primary') return;
        const maySuspend = world.possible(machine, ['promote']).length > 0;
        if (maySuspend && reply.durability === `local; wanted=remote:${wanted}`) return;
        const fact = operation.fact ?? earlierFact(world, operation);
        const holders = world.machines.filter(
          (other) => other !== machine && (fact === undefined || hasHeld(other.name, fact)),
        );
        if (reply.durability !== `remote:${wanted}` || holders.length < wanted) {
          world.violate(
            'R15',
            `#${operation.number} was acknowledged as ${reply.durability}; ${holders.length} of ${wanted} have it`,
          );
        }
      },
    };
  },
};

/** A deletion that found nothing to do vouches for the record that did it. */
function earlierFact(world: World, operation: Operation): Fact | undefined {
  const head = world.history.standing(operation.machine.name)?.head;
  const facts = world.history.byKey.get(world.operations.keyOf(operation));
  return head && facts?.findLast((fact) => world.history.holds(head, fact));
}
