/**
 * Parses the server's unauthenticated status responses (seal status, health and DR status) into the types that the pages use.
 * Other code trusts the results. A "file copy" is an initial sync that transfers the primary's storage files.
 */

import type { AutoFailoverStatus } from '@holdfast/api/auto-failover';
import type { RestoreProgress } from '@holdfast/api/conversion-status';
import {
  type CommandStatus,
  DR_MODES,
  DR_ROLES,
  type DrRole,
  type EpochStatus,
  type FencedStatus,
  type InitialCopyStatus,
  type LinkStatus,
  type PromotionStatus,
  type ReindexStatus,
  type SecondaryLink,
  type StatusFields,
} from '@holdfast/api/dr-status';
import type { LostWrites } from '@holdfast/api/failover';
import type { SourceStatus } from '@holdfast/api/warm-standby';
import type { Json } from '../api/call.ts';
import { list, number, object, text, type Unchecked } from './json-fields.ts';
import { type Situation, situationOf } from './situation.ts';

/** A DR command, and whether the cluster's current role allows it. */
export type Command = {
  readonly command: string;
  readonly allowed: boolean;
  /** Refused, but allowed with `force`. */
  readonly forcible: boolean;
  readonly reason: string;
};

/** One secondary, as its primary reports it. */
export type SecondaryRow = {
  readonly id: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  readonly connected: boolean;
  /** The time of the last heartbeat (RFC 3339); undefined before the first. */
  readonly lastHeartbeat: string | undefined;
  readonly state: string;
  readonly durableIndex: number | undefined;
  readonly appliedIndex: number | undefined;
  readonly lagRecords: number | undefined;
  /** Since when the secondary has not responded (RFC 3339); undefined while it responds. */
  readonly lagUnknownSince: string | undefined;
  /** Its Merkle root at the last heartbeat, and the WAL index that belongs to it. */
  readonly merkleRoot: string;
  readonly merkleRootIndex: number | undefined;
  readonly silentSeconds: number;
  readonly roundTripMs: number;
  readonly clockSkewMs: number;
  readonly strandedRecords: number;
  /** Its data came by a file copy, and is not yet verified. */
  readonly isUnverified: boolean;
  readonly version: string;
};

/** The primary, as a secondary reports it. */
export type PrimaryOfSecondary = {
  readonly apiAddress: string;
  readonly clusterAddress: string;
  readonly connected: boolean;
  readonly lastHeartbeat: string | undefined;
  readonly roundTripMs: number;
  readonly clockSkewMs: number;
};

/** The last promotion of this cluster. */
export type Promotion = {
  readonly time: string;
  readonly planned: boolean;
  readonly forced: boolean;
  readonly lastIndex: number;
  /** The number of WAL entries known to be lost. Undefined if the old primary had announced no index. */
  readonly knownLostRecords: number | undefined;
  /** The number of writes that only the former primary had, by its own report. Undefined until it rejoins. */
  readonly strandedRecords: number | undefined;
  /** How many of them it still keeps. An earlier release does not report this. */
  readonly strandedKept: number | undefined;
  /**
   * Set after a warm standby was promoted: describes its last snapshot, and whether the Vault or OpenBao source was written to
   * after it.
   */
  readonly sourceSummary?: string;
};

/** Why a former primary serves no clients. */
export type Fence = {
  readonly reason: string;
  /** This cluster was restored from a snapshot of another cluster, which still serves. */
  readonly isCopy: boolean;
  /** RFC 3339. */
  readonly time: string;
  /** The epoch of the primary that replaced it. */
  readonly epoch: number | undefined;
};

export type DrMode = StatusFields['mode'] | 'unsupported';

export type DrStatus = DrFacts & Situation;

type DrFacts = {
  readonly mode: DrMode;
  readonly role: DrRole;
  readonly state: string;
  readonly setId: string;
  readonly secondaryId: string;
  readonly connectionState: string;
  readonly primaryClusterAddr: string;
  readonly knownPrimaryAddresses: readonly string[];
  readonly primaries: readonly PrimaryOfSecondary[];
  readonly knownSecondaries: readonly string[];
  readonly secondaries: readonly SecondaryRow[];
  readonly lastWal: number | undefined;
  /** On a secondary: the last WAL entry on its disk, applied or not. */
  readonly lastDurableWal: number | undefined;
  readonly announcedIndex: number | undefined;
  readonly merkleRoot: string;
  /** On a secondary: the Merkle root that the primary announced last. */
  readonly primaryMerkleRoot: string;
  readonly lagRecords: number | undefined;
  /** Since when the primary has not responded (RFC 3339); undefined while it responds. */
  readonly lagUnknownSince: string | undefined;
  readonly lagSeconds: number | undefined;
  /** How the primary acknowledges writes, and since when. Empty if it is unknown. */
  readonly durabilityMode: string;
  readonly lastContact: string | undefined;
  /** The seconds since the last contact, as the server counts them. Older releases report only `lastContact`. */
  readonly secondsSinceContact: number | undefined;
  readonly primarySealed: boolean;
  readonly sync: SyncProgress | undefined;
  readonly reindex: ReindexProgress | undefined;
  /** Keys checked so far, while the data of a file copy is not yet verified. */
  readonly unverified: { readonly done: number; readonly total: number } | undefined;
  readonly epoch: number | undefined;
  readonly fenced: Fence | undefined;
  readonly lastPromotion: Promotion | undefined;
  readonly strandedSets: number;
  readonly lostWrites: LostWrites | undefined;
  readonly autoFailover: AutoFailoverStatus | undefined;
  readonly build: string;
  readonly primaryBuild: string;
  readonly lastError: string;
  /** The code with which the primary refused the link; empty if it did not. */
  readonly linkRefusal: string;
  readonly commands: readonly Command[];
  /** Only on the warm standby of a Vault or OpenBao. */
  readonly source?: SourceStatus;
};

export type SyncProgress = {
  /** The keys synchronized so far, out of those found to differ. Both are 0 while the comparison runs. */
  readonly done: number;
  readonly total: number;
  readonly round: number;
  readonly keysPerSecond: number | undefined;
  readonly secondsLeft: number | undefined;
  readonly bytes: number;
  /** Only during a file copy. */
  readonly totalBytes: number | undefined;
};

export type ReindexProgress = { readonly stage: string; readonly done: number; readonly total: number };

export type Seal = {
  readonly initialized: boolean;
  readonly sealed: boolean;
  readonly threshold: number;
  readonly shares: number;
  readonly progress: number;
  /** How often the submitted key shares could not be combined, because one was invalid. */
  readonly failedRounds: number;
  readonly clusterName: string;
  /** Empty while it is sealed, like the name. */
  readonly clusterId: string;
  readonly version: string;
  readonly storage: string;
  /** Absent under a Shamir seal. */
  readonly auto?: AutoSeal;
  /** The restore progress of a Vault or OpenBao snapshot, while it is pending or after it has failed. */
  readonly restore?: RestoreProgress;
};

export type AutoSeal = {
  /** The configured type: "shamir" while a migration to it is pending. */
  readonly type: string;
  /** The recovery keys cannot decrypt the data. */
  readonly strict: boolean;
  /** Recovery keys unsealed this node, without the key service. */
  readonly recovered: boolean;
  /** Why the node is sealed, as a keyword and as text. Both are empty while it is unsealed. */
  readonly state: string;
  readonly reason: string;
};

export type Health = {
  readonly standby: boolean;
  /** This node is a standby that serves reads. */
  readonly performanceStandby: boolean;
  readonly drMode: string;
  readonly version: string;
  /** The server's clock, whole seconds since 1970. */
  readonly time: number | undefined;
};

export function parseSeal(json: Json): Seal {
  // If the configuration has no seal stanza, only the last two of these fields show that the data was encrypted under an auto
  // seal.
  const isAuto = ['recovery_seal', 'seal_state', 'unsealed_with_recovery_keys'].some((name) => json[name]);
  return {
    initialized: json['initialized'] === true,
    sealed: json['sealed'] === true,
    threshold: number(json['t']) ?? 0,
    shares: number(json['n']) ?? 0,
    progress: number(json['progress']) ?? 0,
    failedRounds: number(json['failed_rounds']) ?? 0,
    clusterName: text(json['cluster_name']),
    clusterId: text(json['cluster_id']),
    version: text(json['version']),
    storage: text(json['storage_type']),
    ...(isAuto && { auto: parseAutoSeal(json) }),
    // Every release that sends this field sends the complete object, so the cast is safe.
    ...('restore' in json && { restore: json['restore'] as RestoreProgress }),
  };
}

/** Returns the restore of a Vault or OpenBao snapshot that is still in progress, if any. */
export function pendingRestore(seal: Seal | undefined): RestoreProgress | undefined {
  const state = seal?.restore?.state;
  return state === 'failed' || state === 'unknown' ? undefined : seal?.restore;
}

function parseAutoSeal(json: Json): AutoSeal {
  return {
    type: text(json['type']),
    strict: json['recovery_strict'] === true,
    recovered: json['unsealed_with_recovery_keys'] === true,
    state: text(json['seal_state']),
    reason: text(json['seal_reason']),
  };
}

export function parseHealth(json: Json): Health {
  return {
    standby: json['standby'] === true,
    performanceStandby: json['performance_standby'] === true,
    drMode: text(json['replication_dr_mode']),
    version: text(json['version']),
    time: number(json['server_time_utc']),
  };
}

/** Parses the `dr` field of sys/replication/status. */
export function parseDr(json: Unchecked<StatusFields>): DrStatus {
  const mode = DR_MODES.find((known) => known === json.mode) ?? 'unsupported';
  const progress = object(json.merkle_sync_progress);
  const promotion: Unchecked<PromotionStatus> | undefined = object(json.last_promotion);
  const copy: Unchecked<InitialCopyStatus> | undefined = object(json.initial_copy);
  const facts: DrFacts = {
    mode,
    role: DR_ROLES.find((known) => known === json.role) ?? roleOf(mode),
    state: text(json.state),
    setId: text(json.cluster_id),
    secondaryId: text(json.secondary_id),
    connectionState: text(json.connection_state),
    primaryClusterAddr: text(json.primary_cluster_addr),
    knownPrimaryAddresses: list(json.known_primary_cluster_addrs).map(text),
    primaries: list(json.primaries).map((row) => parsePrimary(object(row) ?? {})),
    knownSecondaries: list(json.known_secondaries).map(text),
    secondaries: list(json.secondaries).map((row) => parseSecondary(object(row) ?? {})),
    lastWal: number(json.last_wal),
    lastDurableWal: number(json.last_durable_wal ?? json.last_wal),
    announcedIndex: number(json.primary_announced_index),
    merkleRoot: text(json.merkle_root),
    primaryMerkleRoot: text(json.primary_merkle_root),
    lagRecords: number(json.lag_records),
    lagUnknownSince: text(json.lag_unknown_since) || undefined,
    lagSeconds: number(json.lag_seconds),
    durabilityMode: text(object(json.durability_mode)?.['summary']),
    lastContact: text(json.last_contact) || undefined,
    secondsSinceContact: number(json.seconds_since_contact),
    primarySealed: json.primary_sealed === true,
    sync:
      progress === undefined && json.sync_round === undefined
        ? undefined
        : {
            done: number(progress?.['sync_progress']) ?? 0,
            total: number(progress?.['sync_total_keys']) ?? 0,
            round: number(json.sync_round) ?? 1,
            keysPerSecond: number(json.sync_keys_per_second),
            secondsLeft: number(json.sync_seconds_left),
            bytes: number(json.sync_bytes) ?? 0,
            totalBytes: number(json.sync_total_bytes),
          },
    reindex: reindexOf(json),
    unverified: copy && { done: number(copy.verified_keys) ?? 0, total: number(copy.total_keys) ?? 0 },
    epoch: number(object(json.epoch)?.['counter']),
    fenced: parseFence(object(json.fenced)),
    lastPromotion:
      promotion === undefined
        ? undefined
        : {
            time: text(promotion.time),
            planned: promotion.planned === true,
            forced: promotion.forced === true,
            lastIndex: number(promotion.last_index) ?? 0,
            // Older releases write 0 when no index was announced.
            knownLostRecords:
              promotion.primary_announced_index === null ? undefined : number(promotion.known_lost_records),
            strandedRecords: number(promotion.stranded_records),
            strandedKept: number(promotion.stranded_records_kept),
            ...('source' in promotion && { sourceSummary: text(object(promotion.source)?.['summary']) }),
          },
    strandedSets: number(json.stranded_sets) ?? 0,
    lostWrites: parseLostWrites(object(json.lost_writes)),
    // The server that has this field also served this page, so its type holds.
    autoFailover: json.auto_failover as AutoFailoverStatus | undefined,
    build: text(json.build),
    primaryBuild: text(json.primary_build),
    lastError: text(json.last_error),
    linkRefusal: text(json.link_refusal),
    // Every release that sends this field sends the complete object, so the cast is safe.
    ...('source' in json && { source: json.source as SourceStatus }),
    commands: list(json.commands).map((row) => {
      const entry: Unchecked<CommandStatus> = object(row) ?? {};
      return {
        command: text(entry.command),
        allowed: entry.allowed === true,
        forcible: entry.forcible === true,
        reason: text(entry.reason),
      };
    }),
  };
  return { ...facts, ...situationOf(json) };
}

/** Parses the reindex progress from a DR or performance replication status. Undefined if no reindex is running. */
export function reindexOf(json: Unchecked<ReindexStatus>): ReindexProgress | undefined {
  if (json.reindex_in_progress !== true) return undefined;
  return {
    stage: text(json.reindex_stage),
    done: number(json.reindex_building_progress) ?? 0,
    total: number(json.reindex_building_total) ?? 0,
  };
}

function parseLostWrites(lost: Unchecked<LostWrites> | undefined): LostWrites | undefined {
  if (lost === undefined) return undefined;
  const state = lost.state === 'stranded' ? 'stranded' : 'unknown';
  return { state, records: number(lost.records) ?? 0, summary: text(lost.summary) };
}

function parseFence(fence: Unchecked<FencedStatus> | undefined): Fence | undefined {
  if (fence === undefined) return undefined;
  const epoch: Unchecked<EpochStatus> | undefined = object(fence.epoch);
  return {
    reason: text(fence.reason),
    isCopy: fence.copy === true,
    time: text(fence.time),
    epoch: number(epoch?.counter),
  };
}

/** Derives the role from the mode, for servers that report none. */
function roleOf(mode: DrMode): DrRole {
  return mode === 'unsupported' ? 'disabled' : mode;
}

function parseSecondary(row: Unchecked<SecondaryLink>): SecondaryRow {
  return {
    id: text(row.node_id),
    isUnverified: object(row.initial_copy) !== undefined,
    apiAddress: text(row.api_address),
    clusterAddress: text(row.cluster_address),
    connected: row.connection_status === 'connected',
    lastHeartbeat: text(row.last_heartbeat) || undefined,
    state: text(row.state),
    durableIndex: number(row.durable_index),
    appliedIndex: number(row.applied_index),
    lagRecords: number(row.lag_records),
    lagUnknownSince: text(row.lag_unknown_since) || undefined,
    merkleRoot: text(row.merkle_root),
    merkleRootIndex: number(row.merkle_root_index),
    silentSeconds: number(row.silent_seconds) ?? 0,
    roundTripMs: number(row.last_heartbeat_duration_ms) ?? 0,
    clockSkewMs: number(row.clock_skew_ms) ?? 0,
    strandedRecords: number(row.stranded_records) ?? 0,
    version: text(row.build ?? row.version),
  };
}

function parsePrimary(row: Unchecked<LinkStatus>): PrimaryOfSecondary {
  return {
    apiAddress: text(row.api_address),
    clusterAddress: text(row.cluster_address),
    connected: row.connection_status === 'connected',
    lastHeartbeat: text(row.last_heartbeat) || undefined,
    roundTripMs: number(row.last_heartbeat_duration_ms) ?? 0,
    clockSkewMs: number(row.clock_skew_ms) ?? 0,
  };
}
