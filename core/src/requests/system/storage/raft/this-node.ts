/** This node, as a member of a cluster whose storage type is raft. */

import { badRequest } from '../../../../base/refusal.ts';
import { raftAddressOf } from '../../../../model/ha/raft.ts';
import type { Core } from '../../../kernel/core.ts';

export type RaftNode = {
  readonly id: string;
  /** Host and port of its cluster address; '' when it has none. */
  readonly address: string;
};

/** Throws Refusal 400 if another storage is configured. */
export function requireRaft(core: Pick<Core, 'config'>): void {
  if (core.config.storageType !== 'raft') throw badRequest('raft storage is not in use');
}

/** Describes this node. Without a `node_id`, a single node uses the cluster's ID. Throws Refusal 400 as `requireRaft` does. */
export function thisNode(core: Pick<Core, 'config' | 'identity' | 'raft'>): RaftNode {
  requireRaft(core);
  return {
    id: core.raft?.nodeId || core.config.raftNodeId || (core.identity()?.clusterId ?? ''),
    address: raftAddressOf(core.config.clusterAddress),
  };
}
