import type { Fact } from '../world/history.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';

/** The hashes of the WAL entries at which a file begins, unless it is a full backup, and ends: see docs/formats/backup.md. */
const POINTS = /-(?:\d+\.([0-9a-f]{12})-)?\d+\.([0-9a-f]{12})(?:\.m\d)?\.(?:snap|inc)$/;

type File = {
  readonly name: string;
  readonly writer: Machine;
  readonly from: Fact | undefined;
  readonly to: Fact;
};

/** Judges the safety phase, in which clusters that have parted stay apart. The files of one that has rejoined may expire. */
export const R63: Invariant = {
  id: 'R63',
  sentence:
    "Clusters that have parted never read, extend or prune each other's backup files, also in a shared directory.",
  watch(world) {
    let files: readonly File[] = [];
    const entryOf = (digits?: string) =>
      digits === undefined ? undefined : world.history.facts.findLast(({ hash }) => hash.startsWith(digits));
    return {
      accessed(cluster, { action, name }) {
        const [from, to] = (POINTS.exec(name) ?? []).slice(1).map(entryOf);
        if (to === undefined || world.phase !== 'safety') return;
        const violate = (why: string) => world.violate('R63', `${cluster.name} ${action}s ${name}, ${why}`);
        if (action === 'write') {
          files = [...files, { name, writer: cluster, from, to }];
          if (from && !holds(world, cluster, from)) violate('which extends another history');
          return;
        }
        // A secondary tests its access with the files of its primary.
        if (cluster.vault?.core.replication.drMode() === 'secondary') return;
        const foreign = files.filter((file) => isForeign(world, cluster, file));
        if (foreign.some((file) => file.name === name)) return violate('which is of another history');
        if (action === 'read') return;
        const before = files;
        files = files.filter((file) => file.name !== name);
        const broken = foreign.find((file) => isRestorable(file, before) && !isRestorable(file, files));
        if (broken) violate(`which ${broken.writer.name} needs for ${broken.name}`);
        const isOwn = before.some((file) => file.name === name && file.writer === cluster);
        if (!isOwn && world.possible(cluster, ['disable']).length > 0)
          violate('of the replication set that it has left');
      },
    };
  },
};

function holds({ history }: World, { name }: Machine, fact: Fact): boolean {
  const head = history.standing(name)?.head;
  return head !== undefined && history.holds(head, fact);
}

/** The writes that a predecessor made before a cluster took over are its past, even if it lacks them. */
function isForeign(world: World, cluster: Machine, { writer, to }: File): boolean {
  const takeover = world.possible(cluster, ['promote', 'restore']).at(-1);
  const isPast = takeover !== undefined && to.time <= (takeover.ended ?? world.now);
  return writer !== cluster && !isPast && !holds(world, cluster, to);
}

function isRestorable({ from }: File, files: readonly File[]): boolean {
  return (
    from === undefined ||
    files.some((one) => one.to === from && one.from !== from && isRestorable(one, files))
  );
}
