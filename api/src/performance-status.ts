/** The `data` of sys/replication/performance/status. Vault's fields keep their names and types. An unknown value is null. */
import type { SyncStatus, TreeStatus } from './dr-status.ts';
import type { NewerPrimary, PerformancePromotion } from './performance-failover.ts';

/** An entry of `primaries` or `secondaries`. The heartbeat fields are absent before the first heartbeat. */
export type PerformancePeer = {
  readonly api_address: string;
  readonly cluster_address: string;
  readonly cluster_name: string | null;
  /** Its version and commit, at the last contact. */
  readonly build: string | null;
  readonly connection_status: 'connected' | 'disconnected';
  readonly last_heartbeat?: string;
  readonly last_heartbeat_duration_ms?: string;
  readonly clock_skew_ms?: string;
  readonly replication_primary_canary_age_ms?: string;
};

export type PerformanceSecondaryEntry = PerformancePeer & {
  readonly node_id: string;
  readonly last_remote_wal: number | null;
  readonly lag_seconds: number | null;
  /** The Merkle root of the data that its paths filter admits, if both sides had the same root at the last comparison. */
  readonly filtered_merkle_root: string | null;
};

/** A shared mount, namespace or audit device that is hidden on this cluster, until the local one is moved or disabled. */
export type LocalConflict = {
  readonly kind: 'mount' | 'namespace' | 'audit-device';
  readonly path: string;
  readonly local_path: string;
  readonly reason: 'path' | 'accessor';
};

/** Describes each kind of retained data: local data that a cluster keeps although the shared item that it belongs to is gone. */
export const RETAINED_TEXT = {
  'local-mount': 'a local mount whose namespace is absent, filtered or hidden',
  'mount-data': 'the leases, tokens and local data of a shared mount that is absent',
  aliases: 'the local aliases of entities that are absent',
  'secret-ids': 'the local secret IDs of roles that are absent',
} as const;

export type RetainedKind = keyof typeof RETAINED_TEXT;

export type RetainedData = { readonly id: string; readonly kind: RetainedKind; readonly path: string };

export const RETAINED_REMEDY =
  'Put back or restore what is absent, or discard the data with a DELETE of sys/replication/performance/retained/<id>.';

/**
 * The purge state of the data of the mounts that a paths filter has removed. `erased`: no file of this cluster's storage has it.
 * `deleted`: its rows are gone, and whether the files of the database server still have it is unknown.
 */
export type FilterPurge = 'pending' | 'erased' | 'deleted';

type Data = TreeStatus & {
  readonly merkle_root: string;
  readonly cluster_name: string;
  /** The number of stranded sets of performance replication on this cluster. */
  readonly stranded_sets: number;
};

type Member = {
  /** The ID of the replication set. */
  readonly cluster_id: string;
  readonly primary_cluster_addr: string;
  /** Why the link does not work. */
  readonly problem: string | null;
  /** Absent when there is none. */
  readonly conflicts?: readonly LocalConflict[];
  /** Absent when there is none. At most 100. */
  readonly retained?: readonly RetainedData[];
  /** The IDs of the secondaries whose lost paths filter stays in effect until an operator decides. Absent when there is none. */
  readonly undecided_filters?: readonly string[];
  /** Those of them whose secondaries get no data until the decision. */
  readonly paused_secondaries?: readonly string[];
  /** Absent where no filter has removed a mount, and during a resync. */
  readonly filter_purge?: FilterPurge;
};

type Link = Pick<SyncStatus, 'merkle_sync_progress'> & {
  readonly secondary_id: string;
  readonly state: 'stream-wals' | 'merkle-diff' | 'merkle-sync' | 'idle';
  readonly connection_state: 'ready' | 'connecting' | 'transient_failure' | 'idle';
  readonly known_primary_cluster_addrs: readonly string[];
  readonly primaries: readonly PerformancePeer[];
  readonly sync_progress?: number;
  readonly sync_total_keys?: number;
};

export type PerformancePrimaryStatus = Member &
  Data & {
    readonly mode: 'primary';
    readonly state: 'running' | 'idle';
    readonly known_secondaries: readonly string[];
    readonly secondaries: readonly PerformanceSecondaryEntry[];
    readonly last_wal: number;
    readonly last_performance_wal: number;
    /** After `enable`, while cluster-local data is moving out of replicated storage. */
    readonly local_data_migration?: { readonly moved_entries: number } | null;
    readonly epoch: number;
    readonly protocol_version: number;
    /** The first address that secondaries dial. */
    readonly cluster_address: string;
    readonly last_promotion: PerformancePromotion | null;
  };

export type PerformanceSecondaryStatus = Member &
  Data &
  Link & {
    readonly mode: 'secondary';
    /**
     * The Merkle root of this cluster's shared data. While it matches the primary's under the filter, `merkle_root` is the
     * primary's own.
     */
    readonly filtered_merkle_root: string;
    readonly last_remote_wal: number;
    readonly last_wal: number;
    readonly last_start: string;
    readonly epoch: number | null;
    /** How old the shared data is at most. 0 while the last heartbeat found nothing missing. */
    readonly lag_seconds: number | null;
    /** The shared data is being resynchronized, and is not served. */
    readonly partial: boolean;
    /** Set on a fenced primary, which is a secondary without a primary. */
    readonly fenced: NewerPrimary | null;
    /** Like `fenced`, but also set on a secondary whose primary was replaced. */
    readonly newer_primary: NewerPrimary | null;
  };

export type PerformanceStatus =
  | { readonly mode: 'disabled' }
  | (Member & Link & { readonly mode: 'bootstrapping' })
  | PerformancePrimaryStatus
  | PerformanceSecondaryStatus;
