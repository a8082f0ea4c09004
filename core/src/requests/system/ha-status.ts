import { sysHaStatus } from '@holdfast/api/endpoints/sys-status';
import { rfc3339 } from '../../base/time.ts';
import type { Member } from '../../model/ha/nodes.ts';
import type { RaftServer } from '../../model/ha/raft.ts';
import { heartbeatOf, upgradeVersionOf } from '../../model/ha/raft.ts';
import type { Json } from '../../model/logical/request.ts';
import { redactedFields } from '../kernel/authorization/status-reader.ts';
import { type Core, type SystemHandler, systemRoute } from '../kernel/core.ts';
import { requireToken } from './required-token.ts';

const read: SystemHandler<typeof sysHaStatus> = async (context) => {
  const { core } = context;
  const isOpen = core.nodeState() === 'dr-secondary';
  if (!isOpen) await requireToken(context);
  const redacted = isOpen ? await redactedFields(core, context.request) : [];
  const [members, servers] = await Promise.all([core.ha.members(), core.raft?.servers()]);
  const nodes =
    servers?.flatMap((server) => raftRowOf(core, server, members)) ??
    members.map((member) => rowOf(core, member));
  return { data: { nodes: nodes.map((row) => redactedRow(row, redacted)) }, topLevel: true };
};

/** Redacts a row, which would otherwise show an anonymous caller what sys/leader and sys/health hide. */
function redactedRow(row: Json, redacted: readonly string[]): Json {
  return {
    ...row,
    ...(redacted.includes('leader_address') && { hostname: '', api_address: '', cluster_address: '' }),
    ...(redacted.includes('version') && {
      version: '',
      ...('upgrade_version' in row && { upgrade_version: '' }),
    }),
  };
}

/** Builds the row of a Raft server. Iterating over the servers leaves out the heartbeat of a node that was removed. */
function raftRowOf(core: Core, server: RaftServer, members: readonly Member[]): readonly Json[] {
  const member = heartbeatOf(server, members);
  if (member === undefined) return [];
  const zone = server.zone !== '' && { redundancy_zone: server.zone };
  return [{ ...rowOf(core, member), upgrade_version: upgradeVersionOf(server), ...zone }];
}

/** Only standby nodes report to the active one. */
function rowOf(core: Core, member: Member): Json {
  const { hostname: name, apiAddress, clusterAddress, active, lastEchoAgoMs, version, sealed } = member;
  return {
    hostname: name,
    api_address: apiAddress,
    cluster_address: clusterAddress,
    active_node: active,
    last_echo: active ? null : rfc3339(core.env.clock.now() - lastEchoAgoMs),
    version,
    ...(sealed !== undefined && { sealed }),
    ...(member.servesReads && !active && { performance_standby: true }),
  };
}

export const haStatusRoute = systemRoute(sysHaStatus, { read });
