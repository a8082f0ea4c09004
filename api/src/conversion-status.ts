/** The endpoint that reports the state of a restore, or of a dry run, of a Vault or OpenBao snapshot. */
import type { ConversionReport } from './conversion-report.ts';

export const CONVERSION_PATH = 'sys/storage/raft/conversion';

/** A warning for the operator. The source is the Vault or OpenBao cluster that the snapshot came from. */
export const STOP_THE_SOURCE =
  'Stop every node of the source before the restored cluster replaces it: until then it is a copy, which revokes no lease of the source and rotates no password';

/**
 * A dry run with blockers is `completed`. A restore with blockers has `failed`, and the former data is served again. `unknown` is
 * from a cluster node that has restarted during a restore.
 */
export type ConversionState =
  'awaiting-keys' | 'converting' | 'installing' | 'completed' | 'failed' | 'unknown';

/** `restore` in sys/seal-status. It names no path of the data, and is absent once the restore has completed. */
export type RestoreProgress = {
  readonly state: ConversionState;
  readonly message: string;
  /** Progress in the state `converting`. */
  readonly percent: number;
};

/** The key shares that are needed to decrypt the snapshot, and how many have been entered. */
export type RequiredKeys = {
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
  readonly keys?: RequiredKeys;
  /** Present once the data has been read. */
  readonly report?: ConversionReport;
};

export function hasEnded({ state }: Pick<RestoreProgress, 'state'>): boolean {
  return state === 'completed' || state === 'failed';
}
