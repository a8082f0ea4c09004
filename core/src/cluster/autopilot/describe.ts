/**
 * The state of autopilot in the shape of Vault Enterprise. Pure. `voter` means that a server votes now, and `nonVoter` that it is
 * configured never to vote. A server's store is its copy of the data, and a zone is a redundancy zone.
 */

import type {
  RaftServerState,
  RaftState,
  RaftStoreState,
  RaftVersionGroups,
  RaftZone,
} from '@holdfast/api/raft-state';
import { goDuration, rfc3339 } from '../../base/time.ts';
import type { AutopilotSettings } from '../../model/ha/autopilot-settings.ts';
import { upgradeVersionOf } from '../../model/ha/raft.ts';
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';
import {
  failureTolerance,
  isDead,
  isHealthy,
  optimisticFailureTolerance,
  type ServerHealth,
} from './health.ts';
import { runsTarget, type Upgrade, upgradeStatus } from './upgrade.ts';

export type AutopilotState = {
  readonly servers: readonly ServerHealth[];
  readonly settings: AutopilotSettings;
  readonly upgrade: Upgrade;
};

export function describeState(state: AutopilotState, apiLevel: string): RaftState {
  const { upgrade } = state;
  const servers = state.servers.toSorted((one, other) => Number(other.leader) - Number(one.leader));
  const zoned = servers.filter(({ zone, nonVoter }) => zone !== '' && !nonVoter);
  const zones = [...Map.groupBy(zoned, ({ zone }) => zone)];
  const byZone = <T>(describe: (members: readonly ServerHealth[]) => T) =>
    zones.length > 0 && {
      redundancy_zones: Object.fromEntries(zones.map(([name, members]) => [name, describe(members)])),
    };
  return {
    healthy: servers.every(isHealthy),
    failure_tolerance: failureTolerance(servers),
    optimistic_failure_tolerance: optimisticFailureTolerance(servers),
    leader: servers.find(({ leader }) => leader)?.id ?? '',
    voters: servers.filter(({ voter }) => voter).map(({ id }) => id),
    ...listed('non_voters', servers.filter(isReadReplica)),
    servers: Object.fromEntries(
      servers.map((server) => [server.id, describeServer(server, { ...state, servers }, apiLevel)]),
    ),
    ...byZone(describeZone),
    upgrade_info: {
      status: upgradeStatus(servers, upgrade),
      target_version: upgrade.targetVersion,
      ...versionGroups(servers, upgrade),
      ...byZone((members) => versionGroups(members, upgrade)),
    },
  };
}

function describeServer(server: ServerHealth, state: AutopilotState, apiLevel: string): RaftServerState {
  const { id, zone, problem, lastRaft } = server;
  const following = server.voter ? 'voter' : 'non-voter';
  return {
    id,
    name: id,
    address: server.address,
    node_status: isDead(server, state.settings) ? 'left' : 'alive',
    last_contact: goDuration(server.lastContactMs),
    last_term: lastRaft?.term ?? 0,
    last_index: lastRaft?.appliedIndex ?? 0,
    healthy: isHealthy(server),
    stable_since: rfc3339(server.stableSince),
    status: server.leader ? 'leader' : following,
    version: server.apiLevel ?? apiLevel,
    upgrade_version: upgradeVersionOf(server),
    ...(zone !== '' && { redundancy_zone: zone }),
    node_type: nodeType(server, state.servers),
    ...(problem && { problem }),
    ...(server.store && { store: describeStore(server.store) }),
  };
}

function describeStore(store: StoreStatus | 'unknown'): RaftStoreState {
  if (store === 'unknown') return { state: store };
  const { state, problem, applied, synced, root, copy } = store;
  return {
    state,
    ...(problem !== undefined && { problem }),
    ...(state !== 'incomplete' && {
      applied_commit: applied,
      synced_commit: synced.sequence,
      merkle_root: root,
    }),
    ...(copy && { copy: { ...copy, percent: Math.floor(copy.percent) } }),
  };
}

function nodeType(server: ServerHealth, servers: readonly ServerHealth[]): RaftServerState['node_type'] {
  if (isReadReplica(server)) return 'read-replica';
  if (server.zone === '') return 'voter';
  if (!server.voter) return 'zone-standby';
  const first = servers.find(({ zone, voter }) => voter && zone === server.zone);
  return server === first ? 'zone-voter' : 'zone-extra-voter';
}

function describeZone(members: readonly ServerHealth[]): RaftZone {
  return {
    servers: members.map(({ id }) => id),
    ...listed(
      'voters',
      members.filter(({ voter }) => voter),
    ),
    failure_tolerance: Math.max(0, members.filter(isHealthy).length - 1),
  };
}

function versionGroups(servers: readonly ServerHealth[], upgrade: Upgrade): RaftVersionGroups {
  const groups = Map.groupBy(servers, (server) => {
    const role = server.voter ? 'voters' : 'non_voters';
    return `${runsTarget(server, upgrade) ? 'target' : 'other'}_version_${isReadReplica(server) ? 'read_replicas' : role}`;
  });
  return Object.fromEntries([...groups].map(([name, members]) => [name, members.map(({ id }) => id)]));
}

function isReadReplica({ nonVoter, voter }: ServerHealth): boolean {
  return nonVoter && !voter;
}

function listed(name: string, servers: readonly ServerHealth[]): Readonly<Record<string, readonly string[]>> {
  return servers.length === 0 ? {} : { [name]: servers.map(({ id }) => id) };
}
