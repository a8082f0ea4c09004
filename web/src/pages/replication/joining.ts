/** The progress of a new secondary, as its primary sees it. */
import { rowAgreement } from '../../cluster/agreement.ts';
import type { Cluster } from '../../cluster/watch.ts';
import type { ReplicationType } from './types.ts';

export type Joining = {
  readonly state: 'waiting' | 'syncing' | 'in-sync' | 'disconnected' | 'unknown';
  /** It has connected, so its activation token is spent. */
  readonly hasConnected: boolean;
  readonly apiAddress: string;
};

/** Derives the progress of the secondary `id` from this primary's status. */
export function joiningOf(cluster: Cluster, type: ReplicationType, id: string): Joining {
  const link = linkOf(cluster, type, id);
  const facts = { hasConnected: link !== undefined, apiAddress: link?.apiAddress ?? '' };
  if (!cluster.reachable || cluster.statusLostAt !== undefined) return { ...facts, state: 'unknown' };
  if (link === undefined) return { ...facts, state: 'waiting' };
  return { ...facts, state: !link.connected ? 'disconnected' : link.inSync ? 'in-sync' : 'syncing' };
}

function linkOf({ dr, performance }: Cluster, type: ReplicationType, id: string) {
  if (type === 'dr') {
    const row = dr?.secondaries.find((other) => other.id === id);
    if (dr === undefined || row === undefined || (!row.connected && !row.lastHeartbeat)) return undefined;
    // Count both matching Merkle roots (`success`) and writes in flight (`info`) as in sync. Under write load the two roots
    // seldom belong to the same WAL entry.
    const { tone } = rowAgreement(dr, row);
    const inSync = row.state === 'stream' && !row.isUnverified && (tone === 'success' || tone === 'info');
    return { connected: row.connected, apiAddress: row.apiAddress, inSync };
  }
  if (performance?.mode !== 'primary') return undefined;
  const row = performance.secondaries.find((other) => other.node_id === id);
  const connected = row?.connection_status === 'connected';
  if (row === undefined || (!connected && row.cluster_name === null)) return undefined;
  return { connected, apiAddress: row.api_address, inSync: row.filtered_merkle_root !== null };
}
