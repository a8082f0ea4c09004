/** Counts the disk space that a sync needs on each node of this cluster, and refuses the sync if a node lacks it. */
import { Fault } from '../../base/refusal.ts';
import { RAFT_LOG_BYTES_MAX, type RaftCluster } from '../../model/ha/raft.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';

/** The pause before the differences are measured again, ms. The primary reads them all for that. */
export const REMEASURE_MS = 30_000;

/** What storing an entry takes besides its key and value: its place in the Merkle index, or the name and checksum of a staged row. */
const ENTRY_OVERHEAD_BYTES = 256;
const MIB = 1024 * 1024;

export class SyncTooLarge extends Fault {}

export type Disks = {
  readonly ledger: Pick<Ledger, 'hasFreeSpace' | 'member'>;
  readonly raft?: Pick<RaftCluster, 'nodesLackingSpace'> | undefined;
};

/** The size of `entries` entries once they are stored. `bytes` is the size of their keys and values. */
export function storedBytes(bytes: number, entries: number): number {
  return bytes + entries * ENTRY_OVERHEAD_BYTES;
}

/**
 * As `mustHaveSpace`, for commits of `bytes` in all. A node stores a commit in its WAL and in a table, and a Raft member also in
 * the WAL and the database of its etcd. None of these frees space at once, but the Raft log is trimmed when it grows large.
 */
export function mustFitCommits(disks: Disks, bytes: number): Promise<void> {
  const inRaftLog = disks.ledger.member === undefined ? 0 : Math.min(bytes, RAFT_LOG_BYTES_MAX);
  return mustHaveSpace(disks, 2 * bytes + 2 * inRaftLog);
}

/**
 * Throws SyncTooLarge unless every node has `bytes` free. The free space of PostgreSQL and of external etcd is unknown, and counts
 * as enough.
 */
export async function mustHaveSpace({ ledger, raft }: Disks, bytes: number): Promise<void> {
  if (bytes === 0) return;
  const nodes = (raft?.nodesLackingSpace(bytes) ?? []).map((id) => `"${id}"`);
  if (nodes.length === 0 && (await ledger.hasFreeSpace(bytes))) return;
  const owner = nodes.length === 0 ? 'the active node' : `Raft node ${nodes.join(', ')}`;
  throw new SyncTooLarge(
    `the sync needs at least ${Math.ceil(bytes / MIB)} MiB more, and the disk of ${owner} does not have that much free above its reserve`,
  );
}
