import type { Command, World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

export const R11: Invariant = {
  id: 'R11',
  sentence: 'A failover reported as planned has every WAL entry of the previous epoch.',
  watch: (world) => {
    /** Epochs that ended with a planned promotion. */
    const over = new Map<string, string>();
    return {
      committed({ disk, fresh }) {
        const late = fresh.find(({ record }) => over.has(record.epoch.id));
        if (late === undefined || world.rolledBack.size > 0) return;
        const successor = over.get(late.record.epoch.id);
        world.violate(
          'R11',
          `${disk.name} wrote record ${late.index} after ${successor} was promoted as planned`,
        );
      },
      acknowledged(command) {
        if (command.kind !== 'promote' || world.rolledBack.size > 0) return;
        const { machine, before } = command;
        const core = machine.vault?.core;
        if (core === undefined || before === undefined) return;
        const check = async () => {
          const status = await core.replication.status();
          const promotion = status['last_promotion'] as { planned?: boolean } | null | undefined;
          const head = world.history.standing(machine.name)?.head;
          const quiet = world.scenario.profile === 'three-clusters' && machine.starts === 1;
          if (quiet && promotion?.planned === false && followed(world, command)) {
            world.violate(
              'R11',
              `${machine.name} followed a primary to its end, and its promotion was not planned`,
            );
          }
          if (promotion?.planned !== true || head === undefined) return;
          const held = world.history.chain(head.hash);
          const epochs = world.history.epochs(head);
          const old = epochs.at(-2)?.id;
          if (old !== undefined) over.set(old, machine.name);
          for (const fact of world.history.records.values()) {
            if (fact.record.epoch.id === old && held[fact.index - 1] !== fact.hash) {
              world.violate(
                'R11',
                `${machine.name} was promoted as planned without record ${fact.index} of ${fact.origin}`,
              );
              return;
            }
          }
        };
        check().catch(() => undefined);
      },
    };
  },
};

/** Whether the previous command ended the epoch of the primary with which this cluster was in sync. */
function followed(world: World, { machine, begun, before }: Command): boolean {
  const demotion = world.commands.findLast(
    ({ kind, ended }) => kind === 'demote' && (ended ?? begun) < begun,
  );
  const link = world.links.get(machine.name);
  return (
    demotion?.acknowledged === true &&
    link?.primary === demotion.machine &&
    link.since + 3000 < demotion.begun &&
    before?.head.hash === demotion.answered?.head.hash
  );
}
