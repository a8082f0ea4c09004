import { sysLeader } from '@holdfast/api/endpoints/sys-status';
import { sealedRefusal } from '../../base/refusal.ts';
import { rfc3339, ZERO_TIME } from '../../base/time.ts';
import { type Core, type SystemHandler, systemRoute } from '../kernel/core.ts';
import { mayBeReplaced, nodeStatusOf } from './node-status.ts';

const read: SystemHandler<typeof sysLeader> = async ({ core }) => {
  const { config } = core;
  const isUnsure = await mayBeReplaced(core);
  const { sealed, standby, performanceStandby, activeSince } = nodeStatusOf(core);
  const leader = standby ? core.ha.leader() : undefined;
  // A sealed Vault knows no leader, but reports that as an error only if HA is enabled.
  if (sealed && config.haEnabled) throw sealedRefusal();
  const active = config.haEnabled && activeSince !== undefined && !isUnsure;
  const lastWal = sealed || standby ? undefined : core.replication.health()['last_wal'];
  return {
    bare: {
      ha_enabled: config.haEnabled,
      is_self: active,
      active_time: active ? rfc3339(activeSince) : ZERO_TIME,
      leader_address: active ? config.apiAddress : (leader?.apiAddress ?? ''),
      leader_cluster_address: active ? config.clusterAddress : (leader?.clusterAddress ?? ''),
      performance_standby: performanceStandby,
      performance_standby_last_remote_wal: performanceStandby ? core.barrier.ledger.head().index : 0,
      ...(typeof lastWal === 'number' && lastWal > 0 && { last_wal: lastWal }),
      ...(!sealed && config.storageType === 'raft' && raftIndexes(core)),
    },
  };
};

/** WAL indexes. A member of a cluster learns from the others what it has yet to apply. */
function raftIndexes({ barrier: { ledger } }: Core): Readonly<Record<string, number>> {
  const { index } = ledger.head();
  return { raft_committed_index: ledger.member?.committedIndex() ?? index, raft_applied_index: index };
}

export const leaderRoute = systemRoute(sysLeader, { read });
