/** Refuses a Merkle sync before it fetches anything, if its differences do not fit the disks of this cluster. */
import { Fault } from '../../base/refusal.ts';
import type { RaftCluster } from '../../model/ha/raft.ts';
import type { Committing } from '../../storage/ledger/ledger.ts';

/** The pause before the differences are measured again, ms. The primary reads them all for that. */
export const REMEASURE_MS = 30_000;

const MIB = 1024 * 1024;

export class SyncTooLarge extends Fault {}

export type Disks = {
  readonly ledger: Pick<Committing, 'hasFreeSpace'>;
  readonly raft?: Pick<RaftCluster, 'nodesLackingSpace'> | undefined;
};

/** Throws SyncTooLarge. The free space of PostgreSQL and of external etcd is unknown, and counts as enough. */
export async function mustHaveSpace({ ledger, raft }: Disks, bytes: number): Promise<void> {
  if (bytes === 0) return;
  const nodes = (raft?.nodesLackingSpace(bytes) ?? []).map((id) => `"${id}"`);
  if (nodes.length === 0 && (await ledger.hasFreeSpace(bytes))) return;
  const owner = nodes.length === 0 ? 'the active node' : `Raft node ${nodes.join(', ')}`;
  throw new SyncTooLarge(
    `the sync needs at least ${Math.ceil(bytes / MIB)} MiB more, and the disk of ${owner} does not have that much free above its reserve`,
  );
}
