import type { Invariant } from './checker.ts';

/** Commands after which an initial sync starts or restarts. */
const BEGINNING: readonly string[] = [
  'enable-secondary',
  'update-primary',
  'recover',
  'disable',
  'reuse-token',
  'seal',
];

export const R18: Invariant = {
  id: 'R18',
  sentence: 'A secondary is promoted during a sync only with force, and an interrupted copy resumes.',
  watch: (world) => {
    /** Counts the initial syncs that were started, by machine, process start and commands that start one. */
    const copies = new Map<string, number>();
    return {
      committed({ disk, generation, before, fresh, current }) {
        if (!current && before === undefined) {
          const { starts } = world.machine(disk.name);
          const orders = world.possible(world.machine(disk.name), BEGINNING).length;
          const key = `${disk.name}/${starts}/${orders}`;
          const known = copies.get(key) ?? generation;
          copies.set(key, known);
          if (known !== generation)
            world.violate('R18', `${disk.name} begins its first copy again from nothing`);
        }
        if (fresh.length === 0 || before?.repairing !== true) return;
        const forced = world.commands.some(
          ({ kind, machine, body }) =>
            kind === 'promote' && machine.name === disk.name && body['force'] === true,
        );
        if (!forced) world.violate('R18', `${disk.name} wrote record ${fresh[0]?.index} on top of a mixture`);
      },
      acknowledged({ kind, machine, body, before }) {
        const mixed = kind === 'promote' && body['force'] !== true && before?.repairing === true;
        const still = world.history.standing(machine.name);
        if (mixed && before?.head.hash === still?.head.hash) {
          world.violate('R18', `${machine.name} was promoted without force in the middle of a repair`);
        }
      },
    };
  },
};
