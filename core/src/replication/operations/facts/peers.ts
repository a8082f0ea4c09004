/** The names and addresses of clusters. Pure. */
import type { Cluster } from '@holdfast/api/failover';
import type { DrContext } from '../../dr/context.ts';
import { servingClusterOf } from '../../dr/facts/serving.ts';
import type { Link, Peer } from '../../dr/rows.ts';
import { primaryAddresses } from '../../link/primary-link.ts';
import type { DrSnapshot } from './snapshot.ts';

/** Copies only the fields of a Peer, and coerces each to its type: the value may come from another cluster. */
export function peerOf({ clusterId, clusterName, apiAddress, clusterAddresses }: Peer): Peer {
  return {
    clusterId: String(clusterId),
    clusterName: clusterName === undefined ? undefined : String(clusterName),
    apiAddress: /^https?:\/\//i.test(apiAddress) ? String(apiAddress) : '',
    clusterAddresses: clusterAddresses.map(String),
  };
}

export function selfOf({ self }: DrContext): Peer {
  return peerOf({ ...self.identity(''), ...self.addresses() });
}

/** Returns the primary that `link` leads to. */
export function primaryIn(link: Link): Peer {
  return {
    clusterId: link.primaryClusterId,
    clusterName: link.primaryClusterName,
    apiAddress: link.primaryApiAddress,
    clusterAddresses: primaryAddresses(link),
  };
}

/** The primary that this cluster would replace or follow. */
export function otherPrimaryOf(snapshot: DrSnapshot): Peer | undefined {
  const serving = servingClusterOf(snapshot);
  if (serving !== undefined) return serving.thisCluster ? undefined : peerOf(serving);
  const { row } = snapshot;
  return row.mode === 'secondary' && row.link !== undefined ? peerOf(primaryIn(row.link)) : undefined;
}

export function clusterView({ clusterName = '', clusterId, apiAddress }: Peer): Cluster {
  return { cluster_name: clusterName, cluster_id: clusterId, api_address: apiAddress };
}

/**
 * The primary that this one has replaced, until that cluster follows it, or one that was rebuilt under its name. It may be serving
 * or be promoted again.
 */
export function absentFormerPrimary({ state }: DrContext): Peer | undefined {
  const row = state.row();
  const former = row.mode === 'primary' && row.announceTo ? primaryIn(row.announceTo) : undefined;
  const isRebuilt = state
    .sessions()
    .some(({ clusterName }) => clusterName && clusterName === former?.clusterName);
  return isRebuilt ? undefined : former;
}
