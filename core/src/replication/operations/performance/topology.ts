/**
 * Builds the topology of a performance replication set: its clusters (the members) and their DR secondaries. The clusters report
 * each other over their replication connections, so no API port has to be open between regions. A DR secondary has no such
 * connection, and reads the list that its primary stores.
 */
import type {
  ReplicationCluster,
  ReplicationLink,
  ReplicationTopology,
  TopologyCluster,
} from '@holdfast/api/history';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { MEMBERS_KEY } from '../../../storage/barrier/set-keys.ts';
import type { Store } from '../../../storage/barrier/store.ts';
import type { LinkedCluster } from '../../performance/deps.ts';
import { ownMember, type SetMember, withoutLinkState } from '../../performance/members.ts';
import type { PerformanceRoleMachine } from '../../performance/role-machine.ts';
import { SECONDARIES } from '../../performance/rows.ts';
import type { PerformanceSecondaryRole } from '../../performance/secondary/secondary-role.ts';

/**
 * A cluster of the replication set. The primary comes first in a list, and each member with a `secondaryId` replicates from it.
 * `isOwn` marks this cluster.
 */
export type Member = SetMember & {
  readonly mode: ReplicationCluster['performance_mode'];
  readonly isOwn: boolean;
};

const UNKNOWN = {
  secondaryId: '',
  clusterName: '',
  apiAddress: '',
  connected: null,
  lagSeconds: null,
  drSecondaries: [],
} as const;

/** Lists the members that this cluster knows, including itself. */
export async function membersOf(roles: PerformanceRoleMachine): Promise<readonly Member[]> {
  const { deps } = roles;
  const role = roles.running();
  const stored =
    deps.dr.mode() === 'secondary'
      ? await deps.barrier.read((tx) => getJson<Member[]>(tx, MEMBERS_KEY))
      : undefined;
  if (role?.kind === 'secondary') return membersSeenBySecondary(roles, role);
  if (role?.kind !== 'primary') return stored ?? [{ ...ownMember(deps, ''), mode: 'disabled', isOwn: true }];
  const enrolled = await deps.barrier.read((tx) => SECONDARIES.list(tx));
  const known = role.server.members();
  const secondaries = enrolled.map(
    ({ id }): Member => ({
      ...(known.find(({ secondaryId }) => secondaryId === id) ?? {
        ...UNKNOWN,
        secondaryId: id,
        connected: false,
      }),
      mode: 'secondary',
      isOwn: false,
    }),
  );
  return [{ ...ownMember(deps, ''), mode: 'primary', isOwn: true }, ...secondaries];
}

/** Stores the list, but only if a cluster has joined, left or changed its role. */
export function storeMembers(store: Store, members: readonly Member[]): Promise<void> {
  const isInSet = members.some(({ mode }) => mode !== 'disabled');
  const list = isInSet ? members.map((member) => ({ ...member, ...withoutLinkState(member) })) : undefined;
  return store.transact(async (tx) => {
    if (JSON.stringify(await getJson(tx, MEMBERS_KEY)) === JSON.stringify(list)) return;
    if (list === undefined) tx.delete(MEMBERS_KEY);
    else putJson(tx, MEMBERS_KEY, list);
  });
}

/** Builds the topology. `own` is this cluster's DR replication set, its primary first. Pure. */
export function topologyOf(
  members: readonly Member[],
  own: readonly TopologyCluster[],
  hasDr: boolean,
): ReplicationTopology {
  const clusters: ReplicationCluster[] = [];
  const links: ReplicationLink[] = [];
  const link = (
    kind: ReplicationLink['kind'],
    from: number,
    facts: Omit<ReplicationLink, 'kind' | 'from' | 'to'>,
  ) => links.push({ kind, from, to: clusters.length, ...facts });
  for (const member of members) {
    const { mode, secondaryId, connected, lagSeconds } = member;
    const head = clusters.length;
    if (secondaryId !== '' && head > 0)
      link('performance', 0, { connected, lag_seconds: lagSeconds, secondary_id: secondaryId });
    const group = member.isOwn ? own : [member, ...member.drSecondaries].map(reported);
    const hasPrimary = group[0]?.primary === true;
    for (const cluster of group) {
      const { cluster_name, api_address, this_cluster, nodes, state, primary } = cluster;
      if (!primary && hasPrimary)
        link('dr', head, {
          connected: cluster.connected,
          lag_seconds: cluster.lag_seconds,
          secondary_id: '',
        });
      const drMode = primary ? 'primary' : 'secondary';
      const dr_mode = (member.isOwn ? hasDr : group.length > 1) ? drMode : 'disabled';
      clusters.push({
        cluster_name,
        api_address,
        this_cluster,
        nodes,
        state,
        performance_mode: mode,
        dr_mode,
      });
    }
  }
  return { clusters, links };
}

function reported({ clusterName, apiAddress, connected, lagSeconds }: LinkedCluster, at: number) {
  const names = { cluster_name: clusterName, api_address: apiAddress, this_cluster: false };
  return { ...names, nodes: [], state: null, primary: at === 0, connected, lag_seconds: lagSeconds };
}

function membersSeenBySecondary(
  roles: PerformanceRoleMachine,
  role: PerformanceSecondaryRole,
): readonly Member[] {
  const { follower } = role;
  const id = follower?.link.secondaryId ?? '';
  const connected = follower?.session !== undefined;
  const lagMs = role.lagMs();
  const own: Member = {
    ...ownMember(roles.deps, id),
    connected,
    lagSeconds: lagMs === undefined ? null : Math.round(lagMs / 1000),
    mode: roles.isFenced() ? 'fenced' : 'secondary',
    isOwn: true,
  };
  if (follower === undefined) {
    const newer = role.newerPrimary();
    if (newer === undefined) return [own];
    const { clusterName, apiAddress } = newer;
    return [{ ...UNKNOWN, clusterName, apiAddress, mode: 'primary', isOwn: false }, own];
  }
  const { primaryClusterName: clusterName = '', primaryApiAddress: apiAddress } = follower.link;
  const received = follower.lastSession?.members.received ?? [];
  const [primary = { ...UNKNOWN, clusterName, apiAddress }, ...others] = connected
    ? received
    : received.map(withoutLinkState);
  return [
    { ...primary, mode: !connected && role.newerPrimary() ? 'fenced' : 'primary', isOwn: false },
    own,
    ...others
      .filter(({ secondaryId }) => secondaryId !== id)
      .map((other): Member => ({ ...other, mode: 'secondary', isOwn: false })),
  ];
}
