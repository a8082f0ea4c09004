/** The answer of sys/storage/raft/autopilot/state. As in Vault, an empty list is left out. */

/** Why a server is unhealthy. */
export type RaftProblem = 'no-contact' | 'sealed' | 'raft-unreachable' | 'other-term' | 'trailing';

/** Each continues a sentence about a node. */
export const RAFT_PROBLEMS: { readonly [problem in RaftProblem]: string } = {
  'no-contact': 'sends no heartbeat',
  sealed: 'is sealed',
  'raft-unreachable': 'does not answer Raft requests',
  'other-term': 'is in another Raft term',
  trailing: 'is more than max_trailing_logs behind',
};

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
