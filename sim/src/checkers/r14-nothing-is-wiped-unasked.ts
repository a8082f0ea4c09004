import type { Head } from '@holdfast/core/storage/ledger/ledger';
import type { SimDisk } from '../world/disk.ts';
import type { Invariant } from './checker.ts';
import { ownRecords } from './lost-records.ts';

/** Commands with which an operator agrees to discard the data of a cluster. */
const CONSENT: readonly string[] = ['enable-secondary', 'update-primary', 'restore'];

export const R14: Invariant = {
  id: 'R14',
  sentence:
    'Unreplicated writes are saved before they are replaced, and only an operator command replaces all data.',
  watch: (world) => {
    /**
     * For each machine under repair: its last consistent head, the stranded sets that it had when the repair began, and when that
     * was.
     */
    const repairs = new Map<
      string,
      { readonly head: Head; readonly kept: ReadonlySet<string>; readonly begun: number }
    >();
    const whole = new Map<string, Head>();
    return {
      committed({ disk, generation, after, current }) {
        if (!current) return;
        if (!after.repairing) {
          const repair = repairs.get(disk.name);
          repairs.delete(disk.name);
          whole.set(disk.name, after.head);
          if (repair === undefined) return;
          const fact = world.history.records.get(repair.head.hash);
          if (fact === undefined || world.history.holds(after.head, fact)) return;
          if (ownRecords(world, repair.head, world.history.fork(repair.head, after.head) + 1).length === 0)
            return;
          const id = `${repair.head.index}-${repair.head.hash.slice(0, 16)}`;
          const forced = world.forcedAt(disk.name, after.head.hash);
          // A new primary may lack more than the one with which the repair began. The stranded set then dates from the switch.
          const relinked = (world.links.get(disk.name)?.since ?? 0) > repair.begun;
          const kept = relinked ? keptOn(disk, generation) : repair.kept;
          // A machine that was rolled back beyond its WAL cannot tell which of its writes others have. This limit is documented.
          if (!kept.has(id) && !forced && world.rolledBack.size === 0) {
            world.violate(
              'R14',
              `${disk.name} replaced records up to ${repair.head.index} that it had not kept before`,
            );
          }
          return;
        }
        const head = whole.get(disk.name);
        if (repairs.has(disk.name) || head === undefined) return;
        repairs.set(disk.name, { head, kept: keptOn(disk, generation), begun: world.now });
      },
      renewed(machine) {
        repairs.delete(machine.name);
        whole.delete(machine.name);
      },
      erased(machine, key) {
        world.violate('R14', `${machine.name} deletes ${key}, which is in use`);
      },
      switched(machine, from, to) {
        world.switches.add(machine.name);
        repairs.delete(machine.name);
        whole.set(machine.name, to.head);
        if (from === undefined) return;
        const consent = world.commands.some(
          (command) =>
            command.machine === machine &&
            CONSENT.includes(command.kind) &&
            (command.kind !== 'update-primary' || command.body['force'] === true),
        );
        if (!consent && !world.rolledBack.has(machine.name)) {
          world.violate('R14', `${machine.name} exchanged all its data and nobody had ordered it`);
        }
        if (to.repairing)
          world.violate('R14', `${machine.name} exchanged its data for data that is not whole`);
      },
    };
  },
};

/** Ids of the stranded sets on a disk. */
function keptOn(disk: SimDisk, generation: number): ReadonlySet<string> {
  const prefix = `g/${generation}/data/own/replication/dr/stranded/`;
  const kept = new Set<string>();
  for (const [row] of disk.rows.entries(prefix, `${prefix}~`)) {
    const [id, part] = row.slice(prefix.length).split('/');
    if (part === 'set' && id !== undefined) kept.add(id);
  }
  return kept;
}
