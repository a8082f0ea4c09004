/**
 * The doctor's checks of this node: replication, backups, plugins, and either the given on-call token or the caller's own.
 * `token_is_portable` says whether the caller's token also works on a DR secondary.
 */
import { NODE_HEADER, type NodeAddresses, type NodeReport } from '@holdfast/api/doctor/report';
import { sysReplicationDrDoctorNode } from '@holdfast/api/endpoints/sys-replication-safety';
import { Refusal } from '../../../../base/refusal.ts';
import { callerOf } from '../../../../model/logical/caller.ts';
import type { Caller } from '../../../../model/logical/context.ts';
import { storedToken } from '../../../../model/tokens/lookup.ts';
import { dialAddress } from '../../../../replication/link/enroll/address.ts';
import {
  hasPortableToken,
  onCallTokenChecks,
  ownTokenChecks,
  withTokenChecks,
} from '../../../../replication/operations/doctor/on-call-token.ts';
import { type Core, systemRoute, tokenDeps } from '../../../kernel/core.ts';
import { unregisteredChecks } from '../../plugins/unregistered.ts';

export const doctorNodeRoute = systemRoute(sysReplicationDrDoctorNode, {
  async update({ core, caller, fields, request }) {
    // The request is served here if it could not be relayed.
    const wanted = request.headers[NODE_HEADER];
    if (wanted !== undefined && wanted !== dialAddress(core.config.clusterAddress))
      throw new Refusal(503, `${wanted} is down or sealed, or is not a node that this one can reach`);
    const { clock } = core.env;
    const ofToken = fields.on_call_token
      ? onCallTokenChecks(await callerOfToken(core, fields.on_call_token), clock.now())
      : ownTokenChecks(caller, clock.now());
    const [node, ofBackups, ofPlugins] = await Promise.all([
      core.replication.examineNode({ active: core.nodeState() !== 'standby', nodes: await nodesOf(core) }),
      core.backups.doctorChecks(),
      unregisteredChecks(core),
    ]);
    const data: NodeReport = {
      ...node,
      time: clock.now(),
      token_is_portable: hasPortableToken(caller),
      checks: withTokenChecks([...node.checks, ...ofBackups, ...ofPlugins], ofToken),
    };
    return { data };
  },
});

/**
 * Returns the addresses of this cluster's nodes. Uses the Raft configuration if there is one, because it also lists nodes that
 * send no heartbeat.
 */
export async function nodesOf({ ha, raft }: Core): Promise<readonly NodeAddresses[]> {
  const [members, servers] = await Promise.all([ha.members(), raft?.servers()]);
  const newestLast = members.toSorted((one, other) => other.lastEchoAgoMs - one.lastEchoAgoMs);
  const known = new Map(newestLast.map((node) => [dialAddress(node.clusterAddress) ?? '', node.apiAddress]));
  const addresses = servers?.map(({ address }) => dialAddress(address) ?? '') ?? [...known.keys()];
  return addresses
    .sort()
    .map((cluster_address) => ({ cluster_address, api_address: known.get(cluster_address) ?? '' }));
}

function callerOfToken(core: Core, token: string): Promise<Caller | undefined> {
  return core.store.read(async (tx) => {
    const entry = await storedToken(tx, tokenDeps(core), token);
    try {
      return entry && (await callerOf(tx, core.memory, entry, '', core.env));
    } catch (error) {
      // Its entity is disabled or deleted.
      if (error instanceof Refusal && error.status === 403) return undefined;
      throw error;
    }
  });
}
