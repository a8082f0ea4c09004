/**
 * Builds the storage of a Raft node on the client of its etcd member: the commit log, etcd's maintenance and the leader lease.
 * "Rows" are the data that version 0.2.0 kept in etcd itself, which remain until an upgrade has converted them.
 */
import type { Env, Metrics } from '@holdfast/core/base/env';
import type { Member, OldRows } from '@holdfast/core/cluster/raft/host';
import { type EtcdStatus, withPrefix } from '../storage/etcd/api.ts';
import { eraseDeleted } from '../storage/etcd/erase.ts';
import { OWN_QUOTA_BYTES } from '../storage/etcd/flags.ts';
import { RAFT_PREFIX } from '../storage/etcd/layout.ts';
import { startMaintenance } from '../storage/etcd/maintenance.ts';
import { QUORUM_READ } from './lease/record.ts';
import { etcdCommitLog } from './log/commit-log.ts';
import { formatOf } from './log/format.ts';
import type { RaftMember } from './member/options.ts';

/** Counting all rows of a large cluster takes etcd a while. */
const ROWS_READ = { timeoutMs: 15_000, repeatable: true } as const;
const FIRST_ROW = { ...withPrefix(`${RAFT_PREFIX}r/g/`), limit: 1, keysOnly: true };

/** Adds the storage to `member`, and takes ownership of it. */
export function withStorage(env: Env, member: RaftMember): Member {
  const { client, cluster, removed } = member;
  const log = env.log.named('storage');
  const hasDiskSpace = (nodeId: string, bytes: number) => member.hasDiskSpace(nodeId, bytes);
  let rows: OldRows | undefined;
  let isErasing = false;
  const erase = (): Promise<boolean> => {
    isErasing = true;
    return eraseDeleted(client, {
      log,
      hasDiskSpace,
      isWanted: () => commitLog.isWriter,
    }).finally(() => {
      isErasing = false;
    });
  };
  const hasRows = async () => (await client.range(FIRST_ROW, ROWS_READ)).kvs.length > 0;
  const commitLog = etcdCommitLog(client, {
    confirm: () => member.logCheck.confirm(),
    onDamage: (_reason, from) => member.logCheck.suspect(from),
    log,
    // Report no erasure while the old rows exist, because they still contain data that has been purged since.
    erase: async () => !(await hasRows()) && erase(),
    whyDiskFull: (need) => member.whyDiskFull(need),
  });
  const maintenance = startMaintenance(client, {
    env,
    quotaBytes: OWN_QUOTA_BYTES,
    hasDiskSpace,
    isErasing: () => isErasing,
    onLocalStatus: memberReporter(env.metrics, cluster.nodeId),
  });
  return {
    cluster,
    removed,
    log: commitLog,
    peers: member.replicaPeers,
    async oldRows() {
      const hasLog = (await formatOf(client, QUORUM_READ)) === 'log';
      if (hasLog && !(await hasRows())) return undefined;
      const { openOldRows } = await import('./upgrade/old-rows.ts');
      rows ??= openOldRows(client, log);
      return rows;
    },
    leaser: member.leaser,
    multiplier: member.multiplier,
    freeSpace: () => member.freeSpace(),
    canTakeOver: (nodeId) => member.canTakeOver(nodeId),
    isVoter: () => member.isVoter(),
    awaitsVote: () => member.awaitsVote(),
    setActive: (active) => member.setActive(active),
    confirmQuorum: () => member.leaser.confirmQuorum(),
    readConsensus: () => member.leaser.readConsensus(),
    quorumLost: () => member.quorumLost(),
    async close() {
      try {
        maintenance.close();
        commitLog.retreat();
        await rows?.engine.close();
      } finally {
        await member.close();
      }
    },
  };
}

/**
 * The status of this node's etcd member under the names of Vault's Raft metrics. Returns a function that reports each status. It is
 * called with undefined when the member gave none.
 */
function memberReporter(metrics: Metrics, nodeId: string): (status: EtcdStatus | undefined) => void {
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
