import type { Fact } from '../world/history.ts';
import { type Operation, writes } from '../world/operations.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { lastWrite, requiredSecondaries, watchHolders } from './key-facts.ts';

export const R15: Invariant = {
  id: 'R15',
  sentence:
    'A success with `durability=remote:k` means that k secondaries have the write on disk, unless the response reports a suspension.',
  watch(world) {
    const wanted = requiredSecondaries(world);
    if (wanted === 0) return {};
    const { committed, besides } = watchHolders(world);
    return {
      committed,
      answered(machine, request, reply) {
        const operation = world.operations.of(request);
        if (reply.kind !== 'answered' || operation?.outcome !== 'acknowledged' || !writes(operation.kind))
          return;
        if (machine.vault?.core.replication.drMode() !== 'primary') return;
        const maySuspend = world.possible(machine, ['promote']).length > 0;
        if (maySuspend && reply.durability === `local; wanted=remote:${wanted}`) return;
        const fact = operation.fact ?? earlierFact(world, operation);
        const holders = besides(machine, fact);
        if (reply.durability !== `remote:${wanted}` || holders < wanted) {
          world.violate(
            'R15',
            `#${operation.number} was acknowledged as ${reply.durability}; ${holders} of ${wanted} have it`,
          );
        }
      },
    };
  },
};

/** Returns the WAL entry of an earlier deletion. A deletion that found nothing to delete vouches for that entry. */
function earlierFact(world: World, operation: Operation): Fact | undefined {
  return lastWrite(world, operation.machine, world.operations.keyOf(operation));
}
