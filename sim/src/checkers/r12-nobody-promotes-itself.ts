import type { Promotion } from '../world/failover-book.ts';
import { EPOCHS_KEY, type Fact } from '../world/history.ts';
import type { Command, World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/**
 * Commands that start an epoch: a promotion, leaving the set with data that another cluster may keep writing, and restoring a
 * snapshot on a server of another cluster. So does a database that fails over to a replica without the last commits.
 */
const OPENING: readonly string[] = [
  'promote',
  'failover',
  'switchover',
  'failback',
  'disable',
  'restore',
  'lossy-fail-over',
];

export const R12: Invariant = {
  id: 'R12',
  sentence:
    'An epoch starts only by an operator command, one for each, or on the designated secondary while automatic failover is on, not paused and past its cooldown.',
  watch: (world) => {
    /** The WAL entry with which each command opened its epoch. */
    const openings = new Map<Command, Fact>();
    return {
      committed({ disk, fresh, after }) {
        const automatic = world.failovers.automaticIn(fresh);
        if (automatic !== undefined) return checkAutomatic(world, automatic);
        const mayOpen = (command: Command): boolean => {
          const opening = openings.get(command);
          if (opening === undefined) return command.ended === undefined || command.reply?.kind === 'lost';
          // A later failover of the database lost this epoch. A node that saw it opens one with a higher counter.
          return command.kind === 'lossy-fail-over' && !world.history.holds(after.head, opening);
        };
        for (const fact of fresh) {
          if (!fact.record.ops.some(({ key }) => key === EPOCHS_KEY)) continue;
          const order = world.possible(world.machine(disk.name), OPENING).find(mayOpen);
          if (order === undefined) {
            world.violate(
              'R12',
              `${disk.name} opened an epoch with record ${fact.index} and nobody had ordered it`,
            );
          } else openings.set(order, fact);
        }
      },
    };
  },
};

function checkAutomatic(world: World, { to }: Promotion): void {
  const { failovers } = world;
  const violate = (why: string) => world.violate('R12', `${to.name} promoted itself ${why}`);
  // No world lasts as long as the cooldown, so only an operator ends it.
  const previous = failovers.promotions.at(-2);
  const rearmed = failovers.changes.findLast(({ settings }) => settings.mode || settings.paused === false);
  if (!['a', 'b'].includes(to.name)) violate('although it is not the designated secondary');
  else if (!failovers.possible('mode').includes('on')) violate('while the mode is not on');
  else if (!failovers.possible('paused').includes(false)) violate('during a pause');
  else if (previous?.isAutomatic && (rearmed?.begun ?? 0) < previous.fact.time)
    violate('during the cooldown');
}
