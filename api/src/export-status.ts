/** The state of an export to Vault or OpenBao, as `sys/export` shows it. */
import type { ConversionFinding } from './conversion-report.ts';

/** A read that both servers must answer alike. */
export type ExportCheck = {
  /** '' for the root namespace. */
  readonly namespace: string;
  /** One that ends with a slash is listed. */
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
  /** The target would grant more without them, so they stop the export. */
  readonly blockers: readonly ConversionFinding[];
  /** What does not return, or returns so that it grants less. The export needs `partial` for them. */
  readonly losses: readonly ConversionFinding[];
  /** Where the target itself decides less strictly than Holdfast, whatever it stores. */
  readonly warnings: readonly ConversionFinding[];
  /** The clients that must log in again. */
  readonly logins: readonly ConversionFinding[];
  readonly notes: readonly ConversionFinding[];
  /** Findings for which the report had no room. */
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
  | 'none'
  | 'awaiting-keys'
  | 'authorized'
  | 'exporting'
  | 'ready'
  | 'completed'
  | 'failed';

/** What a key holder sees. */
export type ExportAttempt = {
  readonly nonce: string;
  readonly state: ExportState;
  readonly message: string;
  /** As the operator who began the export has given it. */
  readonly target_address: string;
  /** Key shares that were submitted, and that are needed. */
  readonly progress: number;
  readonly required: number;
};

export type ExportStatus = ExportAttempt & {
  readonly dry_run: boolean;
  /** Those that were read so far. */
  readonly items: number;
  /** An export has completed, so this cluster serves no client. */
  readonly exported: boolean;
  readonly report?: ExportReport;
};

/** While an export has stopped writes, it ends after this time without a request of its operator, ms. */
export const EXPORT_SILENCE_MS = 30_000;
