import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { durableHead } from './inbox.ts';

const POLL_MS = 1500;
/** Rounding, ms. */
const SLACK_MS = 20;

export const R29: Invariant = {
  id: 'R29',
  sentence: 'The lag that a secondary reports, in WAL entries and seconds, is never less than the true lag.',
  watch: (world) => {
    /** Since when each machine's data has been a mixture of two states. */
    const mixed = new Map<string, number>();
    void pollMachines(world, mixed);
    return {
      committed({ disk, after, current }) {
        if (!current) return;
        if (!after.repairing) mixed.delete(disk.name);
        else if (!mixed.has(disk.name)) mixed.set(disk.name, world.now);
      },
      async phaseEnded() {
        if (world.phase !== 'cold-restart') return;
        for (const machine of world.machines) {
          const replication = machine.vault?.core.replication;
          if (replication?.drMode() !== 'secondary') continue;
          const status = await replication.status();
          if (status['lag_records'] !== 0 || Number(status['lag_seconds'] ?? 99) > 4) {
            world.violate(
              'R29',
              `${machine.name} has everything and reports a lag of ${String(status['lag_seconds'])} s`,
            );
          }
        }
      },
    };
  },
};

async function pollMachines(world: World, mixed: ReadonlyMap<string, number>): Promise<void> {
  while (world.busy) {
    await world.scheduler.sleep(POLL_MS);
    if (!world.busy) return;
    for (const machine of world.machines) {
      await checkLag(world, machine, mixed);
      await checkPrimary(world, machine);
    }
  }
}

async function checkLag(world: World, machine: Machine, mixed: ReadonlyMap<string, number>): Promise<void> {
  const replication = machine.vault?.core.replication;
  if (!machine.serving || replication?.drMode() !== 'secondary') return;
  const status = await Promise.race([
    replication.status().catch(() => undefined),
    world.scheduler.sleep(1000).then(() => undefined),
  ]);
  // After a restart, only the wall clock tells how much time has passed.
  const { faults } = world.scenario;
  const jumps = faults['clock-jump'] !== undefined || faults['clock-freeze'] !== undefined;
  if (jumps && machine.starts > 1) return;
  const reported = status?.['lag_seconds'];
  const primary = world.machines.find(({ address }) =>
    String(status?.['primary_cluster_addr'] ?? '').includes(address),
  );
  // If its primary has since changed role, that cluster's data is no longer the reference.
  if (primary !== undefined && primary.vault?.core.replication.drMode() !== 'primary') return;
  if (typeof reported !== 'number' || primary === undefined) return;
  if (status?.['primary_sealed'] === true) {
    if (sameEpoch(world, primary, machine) && world.rolledBack.size === 0) {
      world.violate('R29', `${machine.name} says that ${primary.name} has ended, and it goes on`);
    }
    return;
  }
  // With mixed data, what it lacks is unknown. It is at least what was written since the data became mixed.
  const since = mixed.get(machine.name);
  const truth = since === undefined ? trueLagMs(world, primary, machine) : world.now - since;
  if (truth !== undefined && reported * 1000 + SLACK_MS < truth) {
    world.violate(
      'R29',
      `${machine.name} lacks what is ${truth.toFixed(0)} ms old and reports ${reported} s`,
    );
  }
}

/** Checks that a primary never reports a secondary as holding more than is on any disk but its own. */
async function checkPrimary(world: World, machine: Machine): Promise<void> {
  const replication = machine.vault?.core.replication;
  if (!machine.serving || replication?.drMode() !== 'primary' || world.rolledBack.size > 0) return;
  const status = await Promise.race([
    replication.status().catch(() => undefined),
    world.scheduler.sleep(1000).then(() => undefined),
  ]);
  const rows = (status?.['secondaries'] ?? []) as readonly {
    node_id: string;
    applied_index: number | null;
    durable_index: number | null;
  }[];
  for (const { node_id: id, applied_index: applied, durable_index: durable } of rows) {
    const link = world.links.get(id.replace(/-\d+$/, ''));
    // A cluster that has since joined again, or discarded its data, counts as a different secondary.
    if (link?.id !== id || link.primary !== machine || applied === null) continue;
    const others = world.machines.filter((other) => other !== machine);
    const held = others.map(({ name }) => world.history.standing(name)?.head.index ?? 0);
    if (applied > Math.max(...held)) {
      world.violate('R29', `${machine.name} says that ${id} holds ${applied}, and nobody does`);
    }
    if ((durable ?? 0) > Math.max(...others.map((other) => durableHead(world, other)?.index ?? 0))) {
      world.violate('R29', `${machine.name} says that ${id} has ${durable} on its disk, and nobody has`);
    }
  }
}

/** Whether the WAL entries of `secondary` belong to the current epoch of `primary`. */
function sameEpoch(world: World, primary: Machine, secondary: Machine): boolean {
  const theirs = world.history.standing(primary.name)?.head.epoch.id;
  const ours = world.history.standing(secondary.name);
  return ours !== undefined && !ours.repairing && ours.head.epoch.id === theirs;
}

/**
 * Returns the age of the oldest WAL entry that `primary` has and `secondary` lacks, or undefined if their histories have
 * diverged.
 */
function trueLagMs(world: World, primary: Machine, secondary: Machine): number | undefined {
  const theirs = world.history.standing(primary.name);
  const ours = world.history.standing(secondary.name);
  if (theirs === undefined || ours === undefined || ours.repairing) return undefined;
  const chain = world.history.chain(theirs.head.hash);
  const { index, hash } = durableHead(world, secondary) ?? ours.head;
  if (index > 0 && chain[index - 1] !== hash) return undefined;
  const originAt = (at: number) => world.history.records.get(chain[at] ?? '')?.origin;
  // A primary that was replaced, and is promoted again, may have sent heartbeats without knowing of its successor's WAL entries.
  const wasReplaced = originAt(index - 1) === primary.name && originAt(index) !== primary.name;
  const first = wasReplaced ? chain.findIndex((_, at) => at > index && originAt(at) === primary.name) : index;
  const missing = world.history.records.get(chain[first] ?? '');
  return missing === undefined ? 0 : world.now - missing.time;
}
