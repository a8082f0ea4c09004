/**
 * The `data` of sys/replication/dr/status. Vault's fields keep Vault's names and JSON types, so some numbers are strings.
 * Times are RFC 3339. Null means unknown.
 */
import type { AutoFailoverStatus } from './auto-failover.ts';
import type { Check, Cluster, LostWrites, Readiness } from './failover.ts';
import type { SourcePromotion, SourceStatus } from './warm-standby.ts';

export const DR_MODES = ['disabled', 'primary', 'secondary', 'bootstrapping'] as const;
export type DrMode = (typeof DR_MODES)[number];

export const DR_ROLES = [
  'disabled',
  'primary',
  'fenced',
  'secondary',
  'syncing',
  'idle',
  'replaced',
  'bootstrapping',
] as const;
export type DrRole = (typeof DR_ROLES)[number];

/** The state of a cluster that was seeded by a file copy, until it has compared every entry with its Merkle index. */
export const UNVERIFIED = 'copied, not yet verified';

export type DrStatus = Only<{ readonly mode: 'disabled' }> | Only<PrimaryStatus> | Only<SecondaryStatus>;

/** The fields of other modes are absent. */
type Only<T> = T & { readonly [field in Exclude<keyof StatusFields, keyof T>]?: never };

/** Every field of any mode. */
export type StatusFields = { readonly mode: DrMode } & Omit<PrimaryStatus, 'mode'> &
  Omit<SecondaryStatus, 'mode'>;

/** The status as a client reads it, before it knows the mode. */
export type AnyStatus = Pick<StatusFields, 'mode'> & Partial<StatusFields>;

export type CommonStatus = TreeStatus & {
  readonly state: string;
  /** ID of the replication set. */
  readonly cluster_id: string;
  readonly primary_cluster_addr: string;
  readonly last_wal: number;
  readonly merkle_root: string;
  readonly cluster_name: string;
  readonly version: string;
  readonly build: string;
  readonly role: DrRole;
  readonly epoch: EpochStatus | null;
  readonly peers: readonly Cluster[];
  /** The active primary, as far as this cluster knows. */
  readonly serving: ServingStatus | null;
  readonly last_promotion: PromotionStatus | null;
  readonly stranded_sets: number;
  /** Absent once the data is verified. */
  readonly initial_copy?: InitialCopyStatus;
  readonly commands: readonly CommandStatus[];
  readonly verdict: Readiness;
  readonly auto_failover?: AutoFailoverStatus;
};

export type PrimaryStatus = CommonStatus &
  SafetyStatus & {
    readonly mode: 'primary';
    readonly protocol_version: number;
    readonly known_secondaries: readonly string[];
    readonly secondaries: readonly SecondaryLink[];
    readonly last_dr_wal: number;
    readonly fenced: FencedStatus | null;
    readonly protection: ProtectionStatus;
    readonly lost_writes: LostWrites | null;
  };

export type SecondaryStatus = CommonStatus &
  SyncStatus & {
    readonly mode: 'secondary' | 'bootstrapping';
    readonly connection_state: string;
    readonly secondary_id?: string;
    readonly known_primary_cluster_addrs: readonly string[];
    readonly primaries: readonly LinkStatus[];
    readonly last_remote_wal: number;
    /** The last WAL entry on this cluster's disk. `last_wal` is the last one that is applied. */
    readonly last_durable_wal: number;
    /** The difference between the two. A promotion applies these entries first. */
    readonly unapplied_records: number;
    readonly last_start?: string;
    readonly primary_build: string | null;
    readonly primary_announced_index: number | null;
    readonly primary_merkle_root: string | null;
    /** The primary was demoted and has sent its last WAL entry. */
    readonly primary_sealed: boolean;
    /** Absent until the primary has reported it, which 0.5.0 and earlier do not. */
    readonly durability_mode?: DurabilityModeStatus;
    /** Why the primary refused the last connection. `replaced`: it is fenced. */
    readonly link_refusal: 'busy' | 'rejected' | 'revoked' | 'replaced' | null;
    readonly lag_records: number | null;
    /** The last contact with a primary that is unreachable now. */
    readonly lag_unknown_since: string | null;
    readonly lag_records_at_last_contact: number | null;
    /** The current RPO: writes of this many seconds may be missing. */
    readonly lag_seconds: number | null;
    readonly last_contact: string | null;
    readonly seconds_since_contact: number | null;
    readonly contact_address: string;
    readonly if_promoted: PromotionOutlook;
    /** The host checks only. `verdict` has all checks. */
    readonly checks: readonly Check[];
    readonly synchronizations: number;
    readonly bytes_received: number;
    readonly last_error?: string;
    /** How long a promotion would wait for the primary's write lease to expire. */
    readonly promotion_wait_ms?: number;
    /** Only on the warm standby of a Vault or OpenBao cluster. */
    readonly source?: SourceStatus;
  };

/** Vault's fields of a cluster's Merkle tree, in the status of either kind of replication. */
export type TreeStatus = ReindexStatus & {
  readonly corrupted_merkle_tree: boolean;
  readonly last_corruption_check_epoch: string;
  readonly ssct_generation_counter: number;
};

/** The optional fields are present while a reindex runs. */
export type ReindexStatus = {
  readonly last_reindex_epoch: string;
  /** Why the last reindex failed: it refused to accept damaged entries as valid, and they are still there. */
  readonly last_reindex_error?: string;
  readonly reindex_in_progress?: true;
  readonly reindex_stage?: string;
  readonly reindex_building_progress?: number;
  readonly reindex_building_total?: number;
};

export type InitialCopyStatus = {
  readonly state: typeof UNVERIFIED;
  readonly verified_keys: number;
  /** 0 until the verification starts. */
  readonly total_keys: number;
};

/** Present during a Merkle sync. */
export type SyncStatus = {
  readonly merkle_sync_progress?: { readonly sync_progress: number; readonly sync_total_keys: number };
  readonly sync_round?: number;
  readonly sync_bytes?: number;
  /** Only during a file copy, whose count of keys is estimated from the bytes. */
  readonly sync_total_bytes?: number;
  readonly sync_keys_per_second?: number | null;
  readonly sync_seconds_left?: number | null;
};

/** How a primary acknowledges the writes to mounts that have no durability of their own. */
export type DurabilityModeStatus = {
  readonly mode: 'async' | 'semi-sync' | 'sync';
  readonly since: string;
  /** On a secondary: when the primary last reported this. It may have continued asynchronously afterwards. */
  readonly as_of?: string;
  readonly summary: string;
};

/** The status of durability and of the write lease. An option that is off has no field. */
export type SafetyStatus = {
  /** Absent on a fenced primary, which acknowledges nothing. */
  readonly durability_mode?: DurabilityModeStatus;
  readonly write_lease?: WriteLeaseStatus;
  readonly durability?: DurabilityStatus;
  readonly safety_suspended?: SuspensionStatus;
};

export type WriteLeaseStatus = {
  readonly state: 'held' | 'lapsed' | 'unneeded' | 'suspended';
  readonly require_secondaries: number;
  readonly ttl_ms: number;
  readonly remaining_ms: number;
  readonly granted_by: readonly string[];
  readonly exclusive: boolean;
  readonly stop_reads?: true;
};

export type DurabilityStatus = {
  readonly state: 'ok' | 'blocked' | 'suspended';
  readonly default: string;
  readonly required_secondaries: number;
  readonly following: readonly string[];
  readonly timeout_ms: number;
};

export type SuspensionStatus = {
  readonly reason: 'operator' | 'promotion';
  readonly time: string;
  /** Only some mounts are suspended. */
  readonly partial: boolean;
  /** No mount is suspended, only the write lease: the cluster was promoted without the witness. */
  readonly lease_only?: boolean;
};

export type EpochStatus = {
  readonly counter: number;
  readonly id: string;
  readonly cluster_id: string;
  readonly from_index: number;
  readonly time: string;
};

export type ServingStatus = Cluster & {
  readonly this_cluster: boolean;
  readonly cluster_address: string;
  readonly epoch: number | null;
  readonly since: string | null;
  readonly last_heard: string | null;
  readonly seconds_since_heard: number | null;
  /** It is unreachable now, and may be down. */
  readonly silent: boolean;
};

export type PromotionStatus = {
  readonly time: string;
  readonly epoch: number;
  readonly last_index: number;
  readonly last_hash: string;
  readonly merkle_root: string;
  readonly planned: boolean;
  readonly forced: boolean;
  readonly seconds_since_contact: number | null;
  readonly primary_announced_index: number | null;
  readonly known_lost_records: number | null;
  /** Null until the former primary rejoins. */
  readonly stranded_records: number | null;
  /** How many of the stranded WAL entries the former primary still keeps. */
  readonly stranded_records_kept: number | null;
  /** After an unplanned promotion: the mode that the former primary last reported. */
  readonly durability_mode?: DurabilityModeStatus;
  /** This cluster was a warm standby. */
  readonly source?: SourcePromotion;
};

export type CommandStatus = {
  readonly command: string;
  readonly allowed: boolean;
  readonly reason?: string;
  /** Refused, but allowed with `force`. */
  readonly forcible?: true;
};

export type FencedStatus = {
  readonly time: string;
  readonly reason: string;
  /** This cluster was restored from a snapshot, and the original or its successor serves. */
  readonly copy: boolean;
  readonly epoch: EpochStatus | null;
  readonly reported_by: string;
};

export type ProtectionStatus = {
  readonly protected: boolean;
  readonly known: number;
  readonly connected: number;
  readonly caught_up: number;
  readonly unconfirmed_records: number | null;
  readonly reason: string;
};

/** The predicted outcome of promoting this cluster now. */
export type PromotionOutlook = {
  readonly possible: 'yes' | 'force' | 'no';
  readonly reason: string | null;
  /** The cluster that the promotion would fence. */
  readonly stops: string | null;
  readonly missing_records: number | null;
  readonly missing_records_at_least: number | null;
  readonly missing_seconds: number | null;
  readonly loses_nothing: boolean;
  readonly summary: string;
};

/** Vault's fields for the other end of a replication link. */
export type LinkStatus = {
  readonly api_address: string;
  readonly cluster_address: string;
  readonly connection_status: 'connected' | 'disconnected';
  readonly last_heartbeat: string | null;
  readonly clock_skew_ms: string;
  readonly last_heartbeat_duration_ms: string;
  readonly replication_primary_canary_age_ms: string;
};

export type SecondaryLink = LinkStatus & {
  readonly node_id: string;
  readonly state: 'compare' | 'backfill' | 'stream';
  /** The last WAL entry that the secondary has confirmed as on its disk, and the last one that it has applied. */
  readonly durable_index: number | null;
  readonly applied_index: number | null;
  readonly lag_records: number | null;
  readonly lag_unknown_since: string | null;
  readonly silent_seconds: number;
  readonly stranded_records: number | null;
  /** It has connected after a failover, and `stranded_records` does not count that failover yet. */
  readonly stranded_records_pending?: true;
  readonly merkle_root: string | null;
  readonly merkle_root_index: number | null;
  readonly version: string;
  readonly build: string;
  readonly cluster_name: string;
  /** When the Merkle roots last matched. */
  readonly equality_proved: string | null;
  /** Absent once the secondary has verified its data. */
  readonly initial_copy?: Pick<InitialCopyStatus, 'state'>;
};
