/** The responses of sys/replication/dr/events, lag and topology. Times are RFC 3339; null is unknown. */

import type { AutoFailoverStatus } from './auto-failover.ts';
import type { ObservedCluster } from './failover.ts';
import type { NodeHealth } from './node-health.ts';

export type Events = {
  readonly events: readonly {
    readonly time: string;
    readonly kind: string;
    readonly level: 'info' | 'warn' | 'error';
    readonly text: string;
  }[];
};

export type LagStep = {
  readonly time: string;
  readonly lag_seconds: number | null;
  readonly lag_records: number | null;
  readonly connected: boolean;
};

export type Lag = {
  readonly from: string;
  readonly to: string;
  readonly step_seconds: number;
  readonly standbys: readonly { readonly name: string; readonly points: readonly LagStep[] }[];
};

export type TopologyNode = {
  readonly address: string;
  readonly state: 'active' | 'standby' | 'sealed' | null;
};

export type TopologyCluster = Pick<
  ObservedCluster,
  'cluster_name' | 'api_address' | 'this_cluster' | 'state'
> & {
  /** Whether this is the primary, which the other clusters follow or would follow. */
  readonly primary: boolean;
  /** By their cluster addresses. Only a cluster itself knows the states of its nodes. */
  readonly nodes: readonly TopologyNode[];
  /** Only with `health=true` and a valid token. Empty where the API addresses of the nodes are unknown. */
  readonly health?: readonly NodeHealth[];
  /** Null where this cluster is at neither end of the link. */
  readonly connected: boolean | null;
  readonly lag_records: number | null;
  readonly lag_seconds: number | null;
  readonly equality_proved: string | null;
};

export type Topology = {
  readonly clusters: readonly TopologyCluster[];
  readonly auto_failover?: AutoFailoverStatus;
};

export type ReplicationCluster = Pick<
  TopologyCluster,
  'cluster_name' | 'api_address' | 'this_cluster' | 'nodes'
> & {
  /** A DR secondary has the role that it would take over. */
  readonly performance_mode: 'primary' | 'secondary' | 'fenced' | 'disabled';
  readonly dr_mode: 'primary' | 'secondary' | 'disabled';
  /** Known only within this cluster's DR replication set. */
  readonly state: TopologyCluster['state'] | null;
};

export type ReplicationLink = {
  readonly kind: 'performance' | 'dr';
  /** The primary and the secondary, as indexes into `clusters`. */
  readonly from: number;
  readonly to: number;
  readonly connected: boolean | null;
  readonly lag_seconds: number | null;
  /** The ID of a performance secondary's activation token; '' for DR. */
  readonly secondary_id: string;
};

/** sys/replication/topology. The performance primary comes first, and each cluster's DR secondaries follow it. */
export type ReplicationTopology = {
  readonly clusters: readonly ReplicationCluster[];
  readonly links: readonly ReplicationLink[];
  /** The automatic failover status of this cluster's DR replication set. */
  readonly auto_failover?: AutoFailoverStatus;
};
