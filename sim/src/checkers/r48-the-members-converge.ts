import type { SeveralNodes } from '../world/several-nodes.ts';
import type { World } from '../world/world.ts';
import type { Invariant } from './checker.ts';
import { examine, raftClusters } from './member-stores.ts';

const CONVERGE_MS_MAX = 60_000;
const POLL_MS = 500;
/** A log that all members have stored keeps less than one commit for each MiB of its limit (decision 0101). */
const LIMIT_BYTES_PER_COMMIT = 1024 * 1024;

export const R48: Invariant = {
  id: 'R48',
  sentence:
    'When the faults end, every Raft member, sealed or not, gets the same data, and neither the log nor a disk keeps what was replaced or purged.',
  watch: (world) => ({
    async phaseEnded(phase) {
      if (phase !== 'safety') for (const cluster of raftClusters(world)) await converge(world, cluster);
    },
  }),
};

async function converge(world: World, cluster: SeveralNodes): Promise<void> {
  const [end, { last }] = [world.now + CONVERGE_MS_MAX, cluster.raft.log];
  for (; ; await world.scheduler.sleep(POLL_MS)) {
    const obstacle = await obstacleOf(cluster, last);
    if (obstacle === undefined) return;
    if (world.now >= end) return world.violate('R48', `${cluster.name} does not converge: ${obstacle}`);
  }
}

async function obstacleOf({ raft, active }: SeveralNodes, last: number): Promise<string | undefined> {
  for (const [name, { content }] of raft.disks) {
    const status = raft.members.get(name)?.replica.status();
    if (status?.state !== 'complete' || status.synced.sequence < last)
      return `${name} lacks commit ${last}, and reports ${JSON.stringify(status)}`;
    const folders = [...content.folders].filter((path) => /^generations\/(\d+|exports\/\w+)$/.test(path));
    if (folders.length > 1) return `${name} keeps ${folders}`;
  }
  if (active === undefined) return 'no node is active';
  const erases = raft.log.states
    .slice(raft.oldest + 1, last + 1)
    .some(({ kind }) => kind === 'swap' || kind === 'compact');
  if (erases || last - raft.oldest >= raft.limits.bytesMax / LIMIT_BYTES_PER_COMMIT)
    return `the log begins at commit ${raft.oldest} of ${last}`;
  for (const [name, { content }] of raft.disks) {
    const { fault } = await examine(raft, content.crashed());
    // The running store may not need the segment any more.
    if (fault !== undefined && !(raft.hasWalHole && fault.includes('/wal-')))
      return `the store of ${name} ${fault}`;
  }
  return undefined;
}
