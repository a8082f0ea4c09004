/** The description that a node gives of itself to its Raft cluster. */
import { badRequest } from '../../base/refusal.ts';
import type { JoinTarget } from '../../model/ha/join-target.ts';
import type { RaftCandidate } from '../../model/ha/raft.ts';
import type { CoreConfig } from '../../requests/kernel/core.ts';
import type { RaftHost } from './host.ts';

export type RaftSettings = Pick<RaftCandidate, 'nonVoter' | 'upgradeVersion' | 'zone'> & {
  readonly retryJoin: readonly JoinTarget[];
};

/**
 * Describes this node as a candidate. Throws Refusal 400 with what it lacks to be a member. `fallbackId` is used if it has no
 * `node_id`.
 */
export async function describeSelf(
  host: RaftHost,
  { clusterAddress, version }: CoreConfig,
  { nonVoter, upgradeVersion, zone }: Omit<RaftSettings, 'retryJoin'>,
  fallbackId?: string,
): Promise<RaftCandidate> {
  const { id, address } = idAndAddress(host.nodeId() ?? fallbackId, clusterAddress);
  return { id, address, nonVoter, version, upgradeVersion, zone, etcdVersion: await host.etcdVersion() };
}

/**
 * Returns the node's ID and cluster address, or throws Refusal 400 if one is missing. `clusterAddress` is empty with
 * `disable_clustering`.
 */
export function idAndAddress(
  id: string | undefined,
  clusterAddress: string,
): Pick<RaftCandidate, 'id' | 'address'> {
  if (id === undefined) throw badRequest('this node has no "node_id", and its "node-id" file is missing');
  if (clusterAddress === '') {
    throw badRequest(
      `node "${id}" needs "cluster_addr", and no "disable_clustering", to be in a Raft cluster`,
    );
  }
  return { id, address: clusterAddress.replace(/^https:\/\//, '') };
}
