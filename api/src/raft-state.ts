/** The response of sys/storage/raft/autopilot/state. As in Vault, an empty list is left out. */

/** Why a server is unhealthy. */
export type RaftProblem =
  | 'no-contact'
  | 'sealed'
  | 'raft-unreachable'
  | 'other-term'
  | 'trailing'
  | 'log-damaged'
  | 'store-unknown'
  | 'store-incomplete'
  | 'store-damaged'
  | 'store-stalled';

/** The text of each problem, worded to follow the name of a node. */
export const RAFT_PROBLEMS: { readonly [problem in RaftProblem]: string } = {
  'no-contact': 'sends no heartbeat',
  sealed: 'is sealed',
  'raft-unreachable': 'does not answer Raft requests',
  'other-term': 'is in another Raft term',
  trailing: 'is more than max_trailing_logs behind',
  'log-damaged': 'has a Raft log that differs from those of the other nodes',
  'store-unknown': 'has not reported the state of its data',
  'store-incomplete': 'has no complete copy of the data',
  'store-damaged': 'has damaged data',
  'store-stalled': 'cannot apply new writes',
};

/** A node's own copy of the data. */
export type RaftStoreState = {
  readonly state: 'complete' | 'damaged' | 'incomplete' | 'unknown';
  readonly problem?: string;
  readonly applied_commit?: number;
  readonly synced_commit?: number;
  readonly merkle_root?: string;
  /** Present while it copies the data from the node `source`. */
  readonly copy?: { readonly source: string; readonly phase: string; readonly percent: number };
};

export function copyText({ source, phase, percent }: NonNullable<RaftStoreState['copy']>): string {
  return `${phase} a copy from ${source}: ${percent}%`;
}

export type RaftServerState = {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly node_status: 'alive' | 'left';
  readonly last_contact: string;
  readonly last_term: number;
  readonly last_index: number;
  readonly healthy: boolean;
  readonly stable_since: string;
  readonly status: 'leader' | 'voter' | 'non-voter';
  readonly version: string;
  readonly upgrade_version?: string;
  readonly redundancy_zone?: string;
  readonly node_type: 'voter' | 'read-replica' | 'zone-voter' | 'zone-extra-voter' | 'zone-standby';
  /** Not in Vault. */
  readonly problem?: RaftProblem;
  /** Not in Vault. Absent on a single node, and until the node has opened its store. */
  readonly store?: RaftStoreState;
};

export type RaftZone = {
  readonly servers: readonly string[];
  readonly voters?: readonly string[];
  readonly failure_tolerance: number;
};

export type RaftVersionGroups = {
  readonly [group in `${'target' | 'other'}_version_${'voters' | 'non_voters' | 'read_replicas'}`]?: readonly string[];
};

export type RaftUpgrade = RaftVersionGroups & {
  readonly status: string;
  readonly target_version: string;
  readonly redundancy_zones?: Readonly<Record<string, RaftVersionGroups>>;
};

export type RaftState = {
  readonly healthy: boolean;
  readonly failure_tolerance: number;
  readonly optimistic_failure_tolerance?: number;
  readonly leader: string;
  readonly voters: readonly string[];
  /** The permanent non-voters. */
  readonly non_voters?: readonly string[];
  readonly servers: Readonly<Record<string, RaftServerState>>;
  readonly redundancy_zones?: Readonly<Record<string, RaftZone>>;
  readonly upgrade_info?: RaftUpgrade;
};
