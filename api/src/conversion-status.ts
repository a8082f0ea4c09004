/** The state of a restore, or of a dry run, of a Vault or OpenBao snapshot. */
import type { ConversionReport } from './conversion-report.ts';

export const CONVERSION_PATH = 'sys/storage/raft/conversion';

/** A dry run with blockers is `completed`. A restore with blockers has `failed`, and the former data is served again. */
export type ConversionState = 'awaiting-keys' | 'converting' | 'installing' | 'completed' | 'failed';

/** `restore` in sys/seal-status. It names no path of the data, and is absent once the restore has completed. */
export type RestoreProgress = {
  readonly state: ConversionState;
  readonly message: string;
  /** Of `converting`. */
  readonly percent: number;
};

export type WantedKeys = {
  readonly kind: 'unseal' | 'recovery' | 'namespace';
  /** The path of the sealed namespace. */
  readonly namespace?: string;
  readonly shares: number;
  readonly threshold: number;
  readonly progress: number;
};

/** The data of sys/storage/raft/conversion. */
export type ConversionStatus = RestoreProgress & {
  readonly id: string;
  readonly dry_run: boolean;
  /** Present in `awaiting-keys`. */
  readonly keys?: WantedKeys;
  /** Present once the data has been read. */
  readonly report?: ConversionReport;
};

export function hasEnded({ state }: Pick<RestoreProgress, 'state'>): boolean {
  return state === 'completed' || state === 'failed';
}
