/**
 * Builds the storage of a Raft node on the client of its etcd member: the commit log, etcd's maintenance and the leader lease.
 * "Rows" are the data that version 0.2.0 kept in etcd itself, which remain until an upgrade has converted them.
 */

import type { Env } from '@holdfast/core/base/env';
import type { Member } from '@holdfast/core/cluster/raft/host';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { SpacePriority } from '@holdfast/core/storage/engine/engine';
import { withPrefix } from '../storage/etcd/api.ts';
import { eraseDeleted } from '../storage/etcd/erase.ts';
import { OWN_QUOTA_BYTES } from '../storage/etcd/flags.ts';
import { RAFT_PREFIX } from '../storage/etcd/layout.ts';
import { etcdLeaser } from '../storage/etcd/leaser.ts';
import { startMaintenance } from '../storage/etcd/maintenance.ts';
import { QUORUM_READ } from './lease/record.ts';
import { UpgradingLeaser } from './lease/upgrading-leaser.ts';
import { etcdCommitLog } from './log/commit-log.ts';
import { formatOf } from './log/format.ts';
import type { RaftMember } from './member/options.ts';
import { memberReporter } from './member-metrics.ts';
import type { EtcdRows } from './upgrade/old-rows.ts';

/** Counting all rows of a large cluster takes etcd a while. */
const ROWS_READ = { timeoutMs: 15_000, repeatable: true } as const;
const FIRST_ROW = { ...withPrefix(`${RAFT_PREFIX}r/g/`), limit: 1, keysOnly: true };

/**
 * Adds the storage to `member`, and takes ownership of it. `lost` is called when the storage shows an older state than this node
 * wrote.
 */
export function withStorage(
  env: Env,
  member: RaftMember,
  lost: (reason: string) => void,
  isIsolated: boolean,
): Member {
  const { client, cluster, removed } = member;
  const log = env.log.named('storage');
  const hasDiskSpace = (nodeId: string, bytes: number) => member.hasDiskSpace(nodeId, bytes);
  let rows: EtcdRows | undefined;
  let isErasing = false;
  const erase = (): Promise<boolean> => {
    isErasing = true;
    return eraseDeleted(client, {
      log,
      hasDiskSpace,
      isWanted: () => commitLog.isWriter || rows?.engine.isWriter === true,
    }).finally(() => {
      isErasing = false;
    });
  };
  const whyDiskFull = (need: SpacePriority) => member.whyDiskFull(need);
  const hasRows = async () => (await client.range(FIRST_ROW, ROWS_READ)).kvs.length > 0;
  const commitLog = etcdCommitLog(client, {
    confirm: () => member.logCheck.confirm(),
    onDamage: (_reason, from) => member.logCheck.suspect(from),
    log,
    // Report no erasure while the old rows exist, because they still contain data that has been purged since.
    erase: async () => !(await hasRows()) && erase(),
    whyDiskFull,
  });
  const maintenance = startMaintenance(client, {
    get engine() {
      return rows?.engine.isWriter ? rows.engine : undefined;
    },
    env,
    quotaBytes: OWN_QUOTA_BYTES,
    hasDiskSpace,
    isErasing: () => isErasing,
    onLocalStatus: memberReporter(env.metrics, cluster.nodeId),
  });
  // An isolated copy ignores a lease holder that is not one of its own nodes. Its copied data names the original's active node,
  // to which it would otherwise forward requests.
  const isKnown = ({ id, clusterAddress }: NodeInfo) =>
    !isIsolated || member.hasNode(id, clusterAddress.replace(/^https:\/\//, ''));
  return {
    cluster,
    removed,
    log: commitLog,
    peers: member.replicaPeers,
    async oldRows() {
      const hasLog = (await formatOf(client, QUORUM_READ)) === 'log';
      if (hasLog && !(await hasRows())) return undefined;
      const { openOldRows } = await import('./upgrade/old-rows.ts');
      rows ??= openOldRows(client, { log, lost, erase, whyDiskFull });
      return rows;
    },
    leaser: new UpgradingLeaser(client, etcdLeaser(client, { clock: env.clock, isKnown }), member.leaser),
    multiplier: member.multiplier,
    freeSpace: () => member.freeSpace(),
    canTakeOver: (nodeId) => member.canTakeOver(nodeId),
    isVoter: () => member.isVoter(),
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
