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

type Servers = readonly ServerHealth[];

export type AutopilotState = {
  readonly servers: Servers;
  readonly settings: AutopilotSettings;
  readonly upgrade: Upgrade;
};

export function describeState(state: AutopilotState, apiLevel: string): RaftState {
  const { upgrade } = state;
  const servers = state.servers.toSorted((one, other) => Number(other.leader) - Number(one.leader));
  const zoned = servers.filter(({ zone, nonVoter }) => zone !== '' && !nonVoter);
  const zones = Map.groupBy(zoned, ({ zone }) => zone);
  const byVersion = (members: Servers) =>
    describeEach(
      Map.groupBy(members, (one) => versionGroupOf(one, upgrade)),
      idsOf,
    );
  const readReplicas = servers.filter(isReadReplica);
  return {
    healthy: servers.every(isHealthy),
    failure_tolerance: failureTolerance(servers),
    optimistic_failure_tolerance: optimisticFailureTolerance(servers),
    leader: servers.find(({ leader }) => leader)?.id ?? '',
    voters: idsOf(servers.filter(({ voter }) => voter)),
    ...(readReplicas.length > 0 && { non_voters: idsOf(readReplicas) }),
    servers: Object.fromEntries(
      servers.map((server) => [server.id, describeServer(server, { ...state, servers }, apiLevel)]),
    ),
    ...(zones.size > 0 && { redundancy_zones: describeEach(zones, describeZone) }),
    upgrade_info: {
      status: upgradeStatus(servers, upgrade),
      target_version: upgrade.targetVersion,
      ...byVersion(servers),
      ...(zones.size > 0 && { redundancy_zones: describeEach(zones, byVersion) }),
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

function nodeType(server: ServerHealth, servers: Servers): RaftServerState['node_type'] {
  if (isReadReplica(server)) return 'read-replica';
  if (server.zone === '') return 'voter';
  if (!server.voter) return 'zone-standby';
  const first = servers.find(({ zone, voter }) => voter && zone === server.zone);
  return server === first ? 'zone-voter' : 'zone-extra-voter';
}

function describeZone(members: Servers): RaftZone {
  const voters = members.filter(({ voter }) => voter);
  return {
    servers: idsOf(members),
    ...(voters.length > 0 && { voters: idsOf(voters) }),
    failure_tolerance: Math.max(0, members.filter(isHealthy).length - 1),
  };
}

function versionGroupOf(server: ServerHealth, upgrade: Upgrade): keyof RaftVersionGroups {
  const version = runsTarget(server, upgrade) ? 'target' : 'other';
  if (isReadReplica(server)) return `${version}_version_read_replicas`;
  return server.voter ? `${version}_version_voters` : `${version}_version_non_voters`;
}

function describeEach<T>(groups: ReadonlyMap<string, Servers>, describe: (members: Servers) => T) {
  return Object.fromEntries(groups.entries().map(([name, members]) => [name, describe(members)] as const));
}

function isReadReplica({ nonVoter, voter }: ServerHealth): boolean {
  return nonVoter && !voter;
}

function idsOf(servers: Servers): readonly string[] {
  return servers.map(({ id }) => id);
}
