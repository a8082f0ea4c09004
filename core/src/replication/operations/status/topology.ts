/**
 * Builds the topology view of the replication set: the state that each cluster reports, and the state of this cluster's own
 * replication connections. This file does no I/O.
 */

import type { ObservedCluster } from '@holdfast/api/failover';
import type { TopologyCluster } from '@holdfast/api/history';
import { servingClusterOf } from '../../dr/facts/serving.ts';
import type { Peer } from '../../dr/rows.ts';
import { shownAddress } from '../../link/enroll/address.ts';
import type { LinkedCluster } from '../../performance/deps.ts';
import { timeOrNull } from '../../skeleton/words.ts';
import type { DrSnapshot } from '../facts/snapshot.ts';
import type { LagPoint } from '../history/lag.ts';
import { observationOf } from '../history/observation.ts';

type LinkFacts = { readonly lag: LagPoint | undefined; readonly rootsMatched: number | undefined };

/** The DR secondaries that have connected to this cluster since its start. */
export function drSecondariesOf(snapshot: DrSnapshot): readonly LinkedCluster[] {
  const { lags } = observationOf(snapshot);
  return (snapshot.role === 'primary' ? snapshot.sessions : []).map(
    ({ id, clusterName = id, apiAddress }) => {
      const { connected = false, seconds = null } = lags.find(({ standby }) => standby === id) ?? {};
      return {
        clusterName,
        apiAddress,
        connected,
        lagSeconds: seconds === null ? null : Math.round(seconds),
      };
    },
  );
}

export function topologyOf(
  snapshot: DrSnapshot,
  known: readonly Peer[],
  observed: readonly ObservedCluster[],
): readonly TopologyCluster[] {
  const peers = [snapshot.self, ...known];
  const primaryId =
    servingClusterOf(snapshot)?.clusterId ?? observed.find(({ state }) => state === 'serving')?.cluster_id;
  const { lags } = observationOf(snapshot);

  const linkOf = ({ this_cluster, cluster_id }: ObservedCluster): LinkFacts | undefined => {
    if (this_cluster) return { lag: lags[0], rootsMatched: snapshot.view.contact?.equal?.time };
    if (snapshot.role !== 'primary') return undefined;
    const sessions = snapshot.sessions.filter(({ clusterId }) => clusterId === cluster_id);
    const session = sessions.find(({ connected }) => connected) ?? sessions[0];
    return { lag: lags.find(({ standby }) => standby === session?.id), rootsMatched: session?.provedEqual };
  };

  const clusters = observed.map((seen): TopologyCluster => {
    const { cluster_name, cluster_id, api_address, this_cluster, state } = seen;
    const primary = cluster_id === primaryId;
    const link = primary ? undefined : linkOf(seen);
    const addresses = peers.find(({ clusterId }) => clusterId === cluster_id)?.clusterAddresses ?? [];
    return {
      cluster_name,
      api_address,
      this_cluster,
      primary,
      // An unreachable API does not mean that the cluster is down: many sites open only the cluster port to each other.
      state: state === 'unreachable' && link?.lag?.connected ? 'standby' : state,
      nodes: addresses.map((address) => ({ address: shownAddress(address), state: null })),
      connected: link === undefined ? null : (link.lag?.connected ?? false),
      lag_records: link?.lag?.records ?? null,
      lag_seconds: link?.lag?.seconds ?? null,
      equality_proved: timeOrNull(link?.rootsMatched),
    };
  });
  return clusters.toSorted((one, other) => Number(other.primary) - Number(one.primary));
}
