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
 * The primary that this one has replaced, until that cluster follows it, or one that was rebuilt at its address or under a name that
 * only it had. It may be serving or be promoted again.
 */
export function absentFormerPrimary(dr: DrContext): Peer | undefined {
  const row = dr.state.row();
  if (row.mode !== 'primary' || row.announceTo === undefined) return undefined;
  const former = primaryIn(row.announceTo);
  const name = former.clusterName === selfOf(dr).clusterName ? undefined : former.clusterName;
  const isRebuilt = ({ clusterName, clusterAddresses }: Peer) =>
    (name !== undefined && clusterName === name) ||
    clusterAddresses.some((address) => former.clusterAddresses.includes(address));
  return dr.state.sessions().some(isRebuilt) ? undefined : former;
}
