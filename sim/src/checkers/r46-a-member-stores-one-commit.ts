import type { VolumeDisk } from '@holdfast/core/storage/engine/testing/memory-volume';
import type { SeveralNodes } from '../world/several-nodes.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { examine, isContinued, raftClusters } from './member-stores.ts';

const POLL_MS = 700;
/** Background jobs log an error of the program, and retry. */
const BUG = /assert|TypeError|RangeError|Cannot read prop|is not a function/i;

export const R46: Invariant = {
  id: 'R46',
  sentence:
    'After any crash, a Raft member has the entries, Merkle root and retained WAL of one commit of the log, and at least of the one that it reported as synced.',
  watch(world) {
    const clusters = raftClusters(world);
    for (const cluster of clusters) {
      const { raft } = cluster;
      raft.watches.add({
        broke: (text) => world.violate('R46', `${cluster.name}: ${text}`),
        starting: (name) => void check(world, cluster, name, raft.diskOf(name).content.crashed()),
      });
      void checkInRotation(world, cluster);
    }
    return {
      logged(_machine, _level, message, { error, reason }) {
        if (clusters.length > 0 && BUG.test(`${error ?? reason}`))
          world.violate('R46', `${message}: ${error ?? reason}`);
      },
    };
  },
};

async function checkInRotation(world: World, cluster: SeveralNodes): Promise<void> {
  const random = world.random(`members/${cluster.name}`);
  while (world.busy) {
    for (const [name, disk] of cluster.raft.disks) {
      await world.scheduler.sleep(random.between(0, 2 * POLL_MS));
      await check(world, cluster, name, disk.afterPowerLoss());
    }
  }
}

/** A member repairs itself, which would hide a bug. So one with an intact disk must never find damage. */
async function check(world: World, { raft }: SeveralNodes, name: string, copy: VolumeDisk): Promise<void> {
  const disk = raft.diskOf(name);
  const [{ damage }, status] = [disk, raft.members.get(name)?.replica.status()];
  const { stored, fault } = await examine(raft, copy);
  if (damage !== undefined) {
    const isHealed = !fault && stored?.generation !== damage.generation && status?.state === 'complete';
    if (isHealed && isContinued(raft, stored)) disk.damage = undefined;
  } else if (fault !== undefined) world.violate('R46', `the store of ${name} ${fault}`);
  else if (status?.state === 'damaged') world.violate('R46', `${name} has an intact disk: ${status.problem}`);
  else if (status?.state === 'complete' && status.synced.sequence > (stored?.position.sequence ?? 0))
    world.violate(
      'R46',
      `${name} reports commit ${status.synced.sequence} as synced, and a power loss takes it`,
    );
}
