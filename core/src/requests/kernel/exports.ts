/** The interface through which handlers export this cluster's data to Vault or OpenBao. `node/exports.ts` implements it. */
import type { ExportAttempt, ExportStatus } from '@holdfast/api/export-status';
import type { Bytes } from '../../base/bytes.ts';
import type { Archive } from '../../storage/archive/archive.ts';

export type ExportRequest = {
  /** The ID of the root token that prepares it. */
  readonly operator: string;
  readonly targetAddress: string;
  readonly targetSnapshot: Bytes;
  /** The target's keys. The buffers are zeroed after use. */
  readonly targetKeys: readonly Bytes[];
  /** The target's plugins, each as `kind/name`. */
  readonly targetPlugins: readonly string[];
  readonly tokenTexts: readonly string[];
  readonly isDryRun: boolean;
  /** Only for a dry run. */
  readonly isQuick: boolean;
  readonly isPartial: boolean;
};

/** The steps of one export. */
export interface ExportSteps {
  attempt(): ExportAttempt;
  submit(share: Bytes, remoteAddress: string): Promise<void>;
  /** Only the export's operator may call these three. */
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
