/** The answers of sys/replication/dr/backup/*. Times are RFC 3339, and '' stands for never. */

/** A restore reaches every moment from `from` to `to`. */
export type BackupWindow = { readonly from: string; readonly to: string };

export type BackupTask = 'full' | 'increment' | 'verify';

/** The outcome of a restore into a scratch server. */
export type BackupProof = {
  readonly time: string;
  readonly passed: boolean;
  readonly error: string;
  readonly restored_to: string;
  readonly index: number;
  readonly entries: number;
  readonly files: number;
  /** Computed from the rows on the disk of the scratch server. */
  readonly root: string;
  /** The root that the cluster had at `index`. */
  readonly expected_root: string;
  readonly duration_ms: number;
};

export type BackupRow = {
  readonly name: string;
  readonly url: string;
  readonly last_full: string;
  /** The destination has every write up to this time. */
  readonly last_backup: string;
  readonly next_full: string;
  readonly last_error: string;
  readonly files: number;
  readonly bytes: number;
  readonly windows: readonly BackupWindow[];
  /** The oldest of `tasks`. */
  readonly running: { readonly task: BackupTask; readonly started: string; readonly percent: number } | null;
  /** Everything that runs or waits for its turn. */
  readonly tasks: readonly BackupTask[];
  /** The time of the newest proof that passed. */
  readonly last_verified: string;
  /** The newest proof, passed or failed. */
  readonly proof: BackupProof | null;
};

export type BackupStatus = {
  readonly last_backup: string;
  readonly last_verified: string;
  readonly restoring: { readonly done_bytes: number; readonly total_bytes: number } | null;
  readonly backups: readonly BackupRow[];
};

export type BackupFiles = {
  readonly url: string;
  readonly windows: readonly BackupWindow[];
  readonly files: readonly {
    readonly name: string;
    readonly kind: 'full' | 'increment';
    readonly time: string;
    readonly index: number;
    readonly bytes: number;
    readonly lineage: string;
    readonly restorable: boolean;
  }[];
};

export type BackupRestored = {
  readonly restored_to: string;
  readonly files: number;
  readonly bytes: number;
  readonly dry_run: boolean;
  /** A dry run leaves these three out. */
  readonly index?: number;
  readonly root?: string;
  readonly sealed?: boolean;
};
