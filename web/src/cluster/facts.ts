/**
 * Parses the server's unauthenticated status responses (seal status, health and DR status) into the types that the pages use.
 * Other code trusts the results.
 */

import type { RestoreProgress } from '@holdfast/api/conversion-status';
import {
  DR_MODES,
  DR_ROLES,
  type DrRole,
  type LinkStatus,
  type PromotionOutlook,
  type PromotionStatus,
  type SecondaryLink,
  type ServingStatus,
  type StatusFields,
} from '@holdfast/api/dr-status';
import type { Json } from '../api/call.ts';
import { list, number, object, text } from './json-fields.ts';

/** `T` with undefined in place of null, which the API sends for what is unknown. */
type Known<T> = {
  readonly [field in keyof T]: null extends T[field] ? NonNullable<T[field]> | undefined : T[field];
};

export type SecondaryRow = Known<SecondaryLink>;
export type Serving = Known<ServingStatus>;
export type Promotion = Known<PromotionStatus>;

/** The values of fields that only some modes have. */
const BLANK = {
  state: '',
  cluster_id: '',
  build: '',
  merkle_root: '',
  primary_cluster_addr: '',
  primary_build: '',
  primary_merkle_root: '',
  secondary_id: '',
  connection_state: '',
  last_error: '',
  stranded_sets: 0,
  known_secondaries: [] as StatusFields['known_secondaries'],
  known_primary_cluster_addrs: [] as StatusFields['known_primary_cluster_addrs'],
  primaries: [] as StatusFields['primaries'],
  commands: [] as StatusFields['commands'],
  checks: [] as StatusFields['checks'],
};

type Parsed = Readonly<typeof BLANK> & {
  readonly mode: StatusFields['mode'] | 'unsupported';
  readonly role: DrRole;
  readonly secondaries: readonly SecondaryRow[];
  readonly serving: Serving | undefined;
  readonly last_promotion: Promotion | undefined;
  readonly if_promoted: Known<PromotionOutlook> | undefined;
};

export type DrStatus = Parsed & Partial<Known<Omit<StatusFields, keyof Parsed>>>;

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
export function parseDr(json: Json): DrStatus {
  const mode = DR_MODES.find((one) => one === json['mode']) ?? 'unsupported';
  return {
    ...BLANK,
    ...known<Omit<DrStatus, keyof Parsed>>(json),
    mode,
    // Without replication the status is Vault's, and has no role.
    role: DR_ROLES.find((one) => one === (json['role'] ?? mode)) ?? 'disabled',
    secondaries: list(json['secondaries']).flatMap((row) => known<SecondaryLink>(row) ?? []),
    serving: known<ServingStatus>(json['serving']),
    last_promotion: known<PromotionStatus>(json['last_promotion']),
    if_promoted: known<PromotionOutlook>(json['if_promoted']),
  };
}

export function isConnected({ connection_status }: Pick<LinkStatus, 'connection_status'>): boolean {
  return connection_status === 'connected';
}

/** Returns an object without its null fields. The server that sent it also served this page, so the cast is safe. */
function known<T>(value: unknown): Known<T> | undefined {
  const fields = object(value);
  return (
    fields && (Object.fromEntries(Object.entries(fields).filter(([, field]) => field !== null)) as Known<T>)
  );
}
