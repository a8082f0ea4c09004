/** The status of this node's etcd member under the names of Vault's Raft metrics. */
import type { Metrics } from '@holdfast/core/base/env';
import type { EtcdStatus } from '../storage/etcd/api.ts';

/** Returns a function that reports each status. It is called with undefined when the member gave none. */
export function memberReporter(metrics: Metrics, nodeId: string): (status: EtcdStatus | undefined) => void {
  const peer = { peer_id: nodeId };
  let counted = '';
  return (status) => {
    if (status === undefined) return metrics.withdraw(/^vault\.raft_storage\.stats\./);
    const { raftIndex, raftAppliedIndex, raftTerm, leader, header } = status;
    metrics.gauge('vault.raft_storage.stats.applied_index', raftAppliedIndex, peer);
    metrics.gauge('vault.raft_storage.stats.commit_index', raftIndex, peer);
    metrics.gauge('vault.raft_storage.stats.fsm_pending', Math.max(0, raftIndex - raftAppliedIndex), peer);
    metrics.gauge('vault.raft_storage.stats.term', raftTerm, peer);
    const state = leader === header?.memberId ? 'leader' : 'follower';
    if (state !== counted) metrics.increment(`vault.raft.state.${state}`);
    counted = state;
  };
}
