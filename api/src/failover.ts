/** The responses of the readiness check and of the four DR workflows. Times are RFC 3339; null is unknown. */
import type { AutomaticFailover } from './auto-failover.ts';
import type { Code } from './conditions/table.ts';
import type { DurabilityModeStatus } from './dr-status.ts';
import type { HookDelivery, PublicAddressCheck } from './hooks.ts';
import type { Severity } from './severity.ts';
import type { SourcePromotion } from './warm-standby.ts';

export const WORKFLOWS = ['failover', 'switchover', 'failback', 'follow'] as const;
export type Workflow = (typeof WORKFLOWS)[number];

export const CHECK_NAMES = [
  'link',
  'epoch',
  'lag',
  'equality',
  'seal',
  'keys',
  'clock',
  'version',
  'disk',
  'certificate',
  'audit',
  'cluster-port',
  'storage',
  'drill',
  'backup',
  'plugins',
  'witness',
  'auto-failover',
] as const;
export type CheckName = (typeof CHECK_NAMES)[number];
/** Vault's promote needs force when one of these fails, and only warns of the others. */
export const CHECKS_THAT_REFUSE_PROMOTE: readonly CheckName[] = ['epoch', 'lag', 'audit'];
export type CheckState = Exclude<Severity, 'unknown' | 'skipped'>;

export type Check<Name extends string = CheckName> = {
  readonly name: Name;
  /** The device, listener or secondary that was checked; '' where a cluster has one of a kind. */
  readonly subject: string;
  readonly state: CheckState;
  readonly reason: string;
  /** What to do about it; '' for `go`. */
  readonly remedy: string;
  /** The condition of a check that has not passed. */
  readonly code?: Code;
};

export type Readiness<Name extends string = CheckName> = {
  readonly cluster_name: string;
  /** The worst state of the checks. */
  readonly state: CheckState;
  /** Null on a primary. */
  readonly can_take_over: boolean | null;
  readonly summary: string;
  readonly complete_until: string | null;
  /** Null while the primary is unreachable: it may still be writing. */
  readonly records_behind: number | null;
  /** The last contact with a primary that is unreachable now. */
  readonly lag_unknown_since: string | null;
  /** When the host was last probed. The checks of the link are always current. */
  readonly checked_at: string | null;
  readonly checks: readonly Check<Name>[];
};

export type Cluster = {
  readonly cluster_name: string;
  readonly cluster_id: string;
  readonly api_address: string;
};

export type Step = {
  readonly name: string;
  readonly text: string;
  readonly state: 'pending' | 'running' | 'done' | 'failed';
  readonly ms: number | null;
};

/** What a workflow would do on this cluster, and whether it can run now. `verb` is the workflow. */
export type Plan = {
  readonly verb: Workflow;
  /** `done`: the cluster is already in the workflow's target state. */
  readonly possible: 'yes' | 'force' | 'no' | 'done';
  readonly summary: string;
  readonly cluster: Cluster;
  /** The primary that this cluster replaces or follows. */
  readonly other: Cluster | null;
  /** Why it is not `yes`. With `force`, these are what force skips. */
  readonly obstacles: readonly string[];
  /** IDs of the clusters that are among the obstacles because they serve. */
  readonly serving_obstacles?: readonly string[];
  readonly loss: string;
  /**
   * The request fields that the workflow requires. `primary_token` means that field or an activation `token`. `without_witness`
   * is required when the witness is unreachable.
   */
  readonly needs: readonly ('dr_operation_token' | 'primary_token' | 'without_witness')[];
  /** ID of the unfinished run that the workflow resumes. */
  readonly resumes: number | null;
  readonly steps: readonly Step[];
  readonly verdict: Readiness;
};

/** The WAL entries of the former primary that the new one lacks. */
export type MissingWrites = {
  /** Whether `records` is the whole loss. Otherwise it is a lower bound, until the old primary follows. */
  readonly exact: boolean;
  readonly records: number | null;
  /** The first and the last missing index of the old primary's WAL. */
  readonly from_index: number | null;
  readonly to_index: number | null;
  readonly complete_until: string | null;
  /** IDs of the stranded sets on this cluster that hold the missing WAL entries. */
  readonly stranded_sets: readonly string[];
  readonly summary: string;
};

export type ReportStep = {
  /** The step's instructions. With a `page`, they name no CLI command. */
  readonly text: string;
  /** Where the Web UI does this step. `path` is below /ui/, and `address` is '' for the cluster of the report. */
  readonly page?: { readonly label: string; readonly address: string; readonly path: string };
};

export type Report = {
  readonly id: number;
  readonly verb: Workflow;
  /** What the operator ran. Vault's `promote` is reported as a failover. */
  readonly command: Workflow | 'promote';
  /** False once the result no longer describes this cluster: it has another role, or a later report. */
  readonly current: boolean;
  /** The same request continues a run that is `waiting` or `interrupted`. Another operation ends it as `abandoned`. */
  readonly state: 'running' | 'waiting' | 'interrupted' | 'abandoned' | 'done';
  readonly summary: string;
  readonly error: string | null;
  readonly started: string;
  readonly finished: string | null;
  readonly ordered_by: string;
  /** No operator started it: an automatic failover, or the rejoin after one. */
  readonly automatic?: true;
  readonly auto_failover?: AutomaticFailover;
  readonly cluster: Cluster;
  readonly other: Cluster | null;
  readonly epoch: number | null;
  readonly attempts: number;
  /** The write downtime. After a failover it counts from the last heartbeat or grant, and requests may have failed earlier. */
  readonly gap_ms: number | null;
  readonly skipped: readonly string[];
  readonly missing: MissingWrites | null;
  /** After an unplanned promotion: the mode that the former primary last reported, and what it means for the loss. */
  readonly durability_mode?: DurabilityModeStatus;
  /** This cluster was a warm standby. */
  readonly source?: SourcePromotion;
  readonly steps: readonly Step[];
  /** The events of this run, oldest first. Absent when no hook got one. */
  readonly hooks?: readonly HookDelivery[];
  /** Only in the current report, and with `public_addr`. */
  readonly public_address?: PublicAddressCheck;
  readonly next: readonly string[];
  /** The steps of `next`, in the same order, for the Web UI. */
  readonly next_steps: readonly ReportStep[];
  /** The whole report as plain text, for copying. */
  readonly text: string;
};

/** The state of a cluster, as observed by querying it. */
export type ObservedCluster = Cluster & {
  readonly this_cluster: boolean;
  /** `left`: its replication is disabled, or it belongs to another replication set. `out-of-service`: by `stop_reads`. */
  readonly state: 'serving' | 'standby' | 'replaced' | 'sealed' | 'unreachable' | 'left' | 'out-of-service';
  /** The cluster serves clients, in this replication set or outside of it. */
  readonly serves: boolean;
  readonly epoch: number | null;
  /** For a DR secondary: the time and address of its last contact with the primary, and its last WAL index. */
  readonly last_contact: string | null;
  readonly contact_address: string;
  readonly last_index: number | null;
};

/** Which cluster serves clients, with the observed state of each. */
export type WhoServes = {
  readonly serving: Cluster | null;
  readonly summary: string;
  readonly clusters: readonly ObservedCluster[];
};

/** `lost_writes` of a primary's status: acknowledged writes that it lacks. */
export type LostWrites = {
  /** `unknown` until the former primary follows, then `stranded` until the sets are dropped. */
  readonly state: 'unknown' | 'stranded';
  /** With `stranded`: the sets are of earlier events, and the loss of the last failover is still unknown. */
  readonly awaits_former_primary?: true;
  /** While the loss is unknown, a lower bound. */
  readonly records: number;
  readonly summary: string;
};
