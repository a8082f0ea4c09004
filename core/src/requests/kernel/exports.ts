/** The interface through which handlers export this cluster's data to Vault or OpenBao. `node/exports.ts` implements it. */
import type { ExportAttempt, ExportStatus } from '@holdfast/api/export-status';
import type { Bytes } from '../../base/bytes.ts';
import type { Archive } from '../../storage/archive/archive.ts';

export type ExportRequest = {
  /** The ID of the root token that prepares the export. */
  readonly operator: string;
  readonly targetAddress: string;
  readonly targetSnapshot: Bytes;
  /** The key shares of the target, the Vault or OpenBao cluster that will get the data. The buffers are zeroed after use. */
  readonly targetKeys: readonly Bytes[];
  /** The target's plugins, each as `kind/name`. */
  readonly targetPlugins: readonly string[];
  /** Service tokens that the operator has supplied in clear text. */
  readonly tokenTexts: readonly string[];
  readonly isDryRun: boolean;
  /** Whether a dry run reads only a sample of the data. */
  readonly isQuick: boolean;
  /** Whether the export may proceed although it loses some data. */
  readonly isPartial: boolean;
};

/** The steps of one export. */
export interface ExportSteps {
  /** Returns the progress of the export. */
  attempt(): ExportAttempt;
  /** Submits one of this cluster's key shares, to authorize the export. */
  submit(share: Bytes, remoteAddress: string): Promise<void>;
  /** Starts the export. This, `archive` (the download of the result) and `complete` accept only the root token that prepared it. */
  start(operator: string): Promise<void>;
  archive(operator: string): Archive;
  complete(operator: string): Promise<void>;
}

export interface ExportControl {
  prepare(request: ExportRequest): Promise<void>;
  status(operator: string): ExportStatus;
  /** Returns the steps of the latest export. Throws Refusal 400 unless `nonce` is that export's. */
  byNonce(nonce: string): ExportSteps;
  /** With `force`, a cluster whose export has completed serves again. */
  cancel(force: boolean): Promise<void>;
  /** Ends the running export: no export outlives the role in which it began. */
  roleEnded(): void;
}
