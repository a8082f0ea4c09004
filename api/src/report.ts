/** The signed reports of a replication set, and their list in sys/replication/dr/reports. */
import type { DrillRecord } from './drill.ts';
import type { Report } from './failover.ts';

/** A `rebuild` is a restore on another server that replaces the original. */
export type ReportCommand = Report['command'] | 'restore' | 'rebuild' | 'drill';

/** What is signed for every operation but a drill. */
export type OperationRecord = {
  readonly version: 1;
  readonly id: string;
  /** A later revision replaces an earlier one, as when the loss of a failover becomes known. */
  readonly revision: number;
  readonly command: Exclude<ReportCommand, 'drill'>;
  readonly automatic: boolean;
  readonly state: Report['state'];
  readonly cluster_id: string;
  readonly cluster_name: string;
  readonly software: string;
  readonly started: string;
  readonly finished: string | null;
  /** The display name of the token that started it; '' if that is unknown. */
  readonly holder: string;
  readonly summary: string;
  readonly text: string;
};

export type SignedReport<Signed = OperationRecord | DrillRecord> = {
  readonly record: Signed;
  /** Ed25519 over `signedText(record)`, base64. */
  readonly signature: string;
  /** SubjectPublicKeyInfo, base64. */
  readonly public_key: string;
};

/** A row of the list of all reports. It needs no token. */
export type ReportEntry = {
  /** The same on every cluster. */
  readonly report_id: string;
  /** The number of a role change, on the cluster that ran it. */
  readonly id?: number;
  readonly command: ReportCommand;
  readonly automatic?: true;
  /** Only a drill can have `failed`. */
  readonly state: Report['state'] | 'failed';
  readonly cluster_name: string;
  readonly started: string;
  readonly finished: string | null;
  readonly summary: string;
};

/** A report as it is read by its `report_id`. Only a caller with a token gets the signed record, and not that of a drill. */
export type StoredReport = ReportEntry & Partial<SignedReport> & { readonly text: string };

export type ReportList = {
  /** The role changes of this cluster, newest first. */
  readonly reports: readonly Report[];
  /** Every report of the replication set, newest first. Absent before 0.6.0. */
  readonly all?: readonly ReportEntry[];
};
