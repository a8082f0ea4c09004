/** The state of an export to Vault or OpenBao, as `sys/export` shows it. */
import type { ConversionFinding } from './conversion-report.ts';

/** A read for which both servers must return the same response. */
export type ExportCheck = {
  /** '' for the root namespace. */
  readonly namespace: string;
  /** A path that ends with a slash is listed instead of read. */
  readonly path: string;
  /** Fields that may differ, at any depth. */
  readonly except: readonly string[];
  /** The response holds a client's own document, which must be equal. Otherwise the fields that both servers show are compared. */
  readonly exact: boolean;
};

export type ExportReport = {
  readonly product: 'vault' | 'openbao';
  readonly exported: number;
  readonly mounts: readonly {
    readonly path: string;
    readonly type: string;
    readonly exported: number;
    readonly lost: number;
  }[];
  /** Restrictions that cannot be exported. The target would grant more access without them, so they stop the export. */
  readonly blockers: readonly ConversionFinding[];
  /** Data that is not exported, or that grants less on the target. The export needs `partial` for these. */
  readonly losses: readonly ConversionFinding[];
  /** Where the target itself decides less strictly than Holdfast, whatever it stores. */
  readonly warnings: readonly ConversionFinding[];
  /** The clients that must log in again. */
  readonly logins: readonly ConversionFinding[];
  readonly notes: readonly ConversionFinding[];
  /** The number of findings beyond the report's size limit. */
  readonly omitted: number;
  readonly checks: readonly ExportCheck[];
  /** Writes that the target needs before its snapshot is taken, such as the registration of a plugin. */
  readonly preparations: readonly {
    readonly path: string;
    readonly body: Readonly<Record<string, unknown>>;
  }[];
};

/**
 *   awaiting-keys → authorized → exporting → ready → completed, or failed from any state
 *
 * A dry run goes from `exporting` to `completed`. `none`: this node knows of no export.
 */
export type ExportState =
  'none' | 'awaiting-keys' | 'authorized' | 'exporting' | 'ready' | 'completed' | 'failed';

/** The part of the status that a key holder can see. */
export type ExportAttempt = {
  readonly nonce: string;
  readonly state: ExportState;
  readonly message: string;
  /** As given by the operator who started the export. */
  readonly target_address: string;
  /** Key shares that were submitted, and that are needed. */
  readonly progress: number;
  readonly required: number;
};

export type ExportStatus = ExportAttempt & {
  readonly dry_run: boolean;
  /** The number of items read so far. */
  readonly items: number;
  /** An export has completed, so this cluster serves no client. */
  readonly exported: boolean;
  readonly report?: ExportReport;
};

/** An export that has stopped writes ends after this many ms without a request from its operator. */
export const EXPORT_SILENCE_MS = 30_000;
