/** The response of sys/replication/dr/auto-failover. Durations are in seconds, and times are RFC 3339. */

export const AUTO_FAILOVER_MODES = ['off', 'observe', 'on'] as const;
export type AutoFailoverMode = (typeof AUTO_FAILOVER_MODES)[number];

/** The DR status and both topologies have it as `auto_failover`, unless the mode is off and no witness is configured. */
export type AutoFailoverStatus = {
  readonly mode: AutoFailoverMode;
  /** ID of the DR secondary that takes over; '' when none is chosen. */
  readonly secondary: string;
  readonly delay: number;
  readonly max_loss: number;
  readonly ttl: number;
  readonly cooldown: number;
  /** Null unless a cooldown is running. */
  readonly cooldown_until: string | null;
  readonly stop_reads: boolean;
  readonly lossless_renewals: boolean;
  readonly paused: boolean;
  /** The secondary would take over if the primary were lost now. */
  readonly armed: boolean;
  /** Why it is not armed; '' when it is. */
  readonly reason: string;
  /** Null when the configuration of this node has no `witness` block. */
  readonly witness: WitnessStatus | null;
  /** The last automatic failover to or from this cluster, or that it has followed. */
  readonly last_failover: LastFailover | null;
  /** What mode `observe` has recorded, newest first. */
  readonly observations: readonly Observation[];
  /** Null unless this cluster or its primary was replaced, and it does not follow the new primary yet. */
  readonly rejoin: RejoinStatus | null;
};

export type WitnessStatus = {
  readonly type: string;
  /** The witness's location, without credentials. */
  readonly location: string;
  /**
   * Whether this cluster can reach the witness. `unknown` until the first call has ended. A missing or invalid record counts as
   * `unreachable`.
   */
  readonly state: 'reachable' | 'unreachable' | 'unknown';
  /** '' while it is reachable. */
  readonly error: string;
  readonly last_contact: string | null;
  /** On the primary: the designated secondary reports that it cannot use the witness. */
  readonly secondary_error?: string;
};

export type LastFailover = {
  readonly time: string;
  readonly epoch: number;
  /** Names of the former and of the new primary. */
  readonly from: string;
  readonly to: string;
  /** ID of its report on the cluster `to`. */
  readonly report: number;
};

/** A period in which the secondary had no contact with its primary for `delay`, as recorded in mode `observe`. */
export type Observation = {
  readonly time: string;
  readonly last_contact: string;
  /** Whether mode `on` would have promoted the secondary. */
  readonly would_fail_over: boolean;
  readonly summary: string;
};

export type RejoinStatus = {
  /** `stopped`: it needs an operator. */
  readonly state: 'running' | 'retrying' | 'stopped';
  /** What failed, and what to do; '' while `running`. */
  readonly reason: string;
};

/** `auto_failover` in the report of a failover that no operator started. */
export type AutomaticFailover = {
  readonly reason: string;
  readonly delay: number;
  /** All lost writes were acknowledged within one period of this length. */
  readonly max_loss: number;
  /** Oldest first. */
  readonly timeline: readonly { readonly time: string; readonly text: string }[];
};
