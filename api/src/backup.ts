/** The responses of sys/replication/dr/backup/*. Times are RFC 3339, and '' stands for never. */

/** A time range in which every moment can be restored. */
export type BackupWindow = { readonly from: string; readonly to: string };

/** Files that no restore can read, because an earlier file is missing or damaged. */
export type BackupGap = {
  /** The last time before the gap that can be restored; '' when there is none. */
  readonly from: string;
  /** The time of the last file that is cut off. */
  readonly to: string;
  /** The file that ends at `from`. */
  readonly last_file: string;
  /** The first file that cannot be restored. */
  readonly next_file: string;
  readonly message: string;
};

/** `incomplete`: the newest writes that were stored cannot be restored. `unknown`: the destination was not read. */
export type DestinationState = 'ok' | 'empty' | 'incomplete' | 'unknown';

export type WindowLossCause = 'election' | 'failover' | 'destination-changed' | 'damage' | 'missing-files';

/** `missing`: the node reads the destination, but the files are not there. `unknown`: it has not reported. */
export type NodeAccess = {
  readonly node: string;
  readonly access: 'ok' | 'missing' | 'unreadable' | 'unknown';
};

/** The text shown after a node's address for each access state, in the CLI and the Web UI. */
export const NODE_ACCESS_TEXT: Readonly<Record<NodeAccess['access'], string>> = {
  ok: 'finds the files',
  missing: 'does not find the files',
  unreadable: 'cannot read the destination; see its log',
  unknown: 'has not reported; its access is unknown',
};

export const SHARE_DESTINATION =
  'Use a bucket or a shared directory, and give every node of every cluster access to it.';

export type WindowWarning = {
  readonly kind: 'shrunk' | 'nodes' | 'keys';
  readonly message: string;
  readonly remedy: string;
};

/** How far back a backup reaches. Each of the three times may also be '' for not at all, or 'unknown'. */
export type RecoveryWindow = {
  /** The earliest time that the active node can restore. */
  readonly from: string;
  /** The earliest time that can be restored whichever node of this cluster becomes active. */
  readonly from_any_node: string;
  /** The earliest time that a new server can restore with the current key shares. */
  readonly from_current_keys: string;
  /** The times that should be restorable, and are not. */
  readonly lost: readonly (BackupWindow & { readonly cause: WindowLossCause })[];
  /** The standby nodes; on a DR secondary, all nodes. */
  readonly nodes: readonly NodeAccess[];
  readonly warnings: readonly WindowWarning[];
};

export type BackupTask = 'full' | 'increment' | 'verify';

/** The result of a restore test. */
export type RestoreTestResult = {
  readonly time: string;
  readonly passed: boolean;
  readonly error: string;
  readonly restored_to: string;
  readonly index: number;
  readonly entries: number;
  readonly files: number;
  /** The Merkle root, computed from the rows on the scratch server's disk. */
  readonly root: string;
  /** The Merkle root that the cluster had at `index`. */
  readonly expected_root: string;
  readonly duration_ms: number;
};

export const OF_ORIGINAL_TEXT =
  "This cluster is a copy of another one, and runs none of the original's backups.";

export type BackupRow = {
  readonly name: string;
  readonly url: string;
  /** This cluster is a copy, and the backup is its original's. It does not run here, and its destination is not read. */
  readonly of_original?: true;
  /** While this is `unknown`, the fields that describe files are empty. */
  readonly destination_state: DestinationState;
  /** When the destination was last read. */
  readonly destination_checked: string;
  readonly last_full: string;
  /** The destination has every write up to this time. */
  readonly last_backup: string;
  readonly next_full: string;
  readonly last_error: string;
  readonly files: number;
  readonly bytes: number;
  readonly windows: readonly BackupWindow[];
  readonly gaps: readonly BackupGap[];
  /** Whether incremental backups are enabled. */
  readonly incremental: boolean;
  /** Absent on a node that has no window to report. */
  readonly recovery_window?: RecoveryWindow;
  /** Why expired files stay, when the destination denies deletes. */
  readonly retention_warning: string;
  /** The oldest of `tasks`. */
  readonly running: { readonly task: BackupTask; readonly started: string; readonly percent: number } | null;
  /** Every task that is running or queued. */
  readonly tasks: readonly BackupTask[];
  /** The time of the newest restore test that passed. */
  readonly last_verified: string;
  /** The newest restore test, passed or failed. */
  readonly proof: RestoreTestResult | null;
};

export type BackupStatus = {
  readonly last_backup: string;
  readonly last_verified: string;
  readonly restoring: { readonly done_bytes: number; readonly total_bytes: number } | null;
  readonly backups: readonly BackupRow[];
  /** A directory on this server for a client to propose as a destination. */
  readonly suggested_directory: string;
};

export type BackupFiles = {
  readonly url: string;
  readonly windows: readonly (BackupWindow & { readonly lineage: string })[];
  readonly gaps: readonly (BackupGap & { readonly lineage: string })[];
  readonly files: readonly {
    readonly name: string;
    readonly kind: 'full' | 'increment';
    readonly time: string;
    readonly index: number;
    readonly bytes: number;
    readonly lineage: string;
    readonly restorable: boolean;
    /** The file was overwritten or deleted, and the bucket has kept an earlier version. */
    readonly earlier_version?: true;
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
  /** The backup has a root key that this cluster never had: none of its data is kept, and its tokens stop working. */
  readonly replaced?: true;
  /** The files are verified, and the restore continues once their key shares are submitted to sys/unseal. No `index` or `root`. */
  readonly awaits_keys?: true;
  /** With `replaced`: those of `warnings` that are about the backup itself. */
  readonly notices?: readonly string[];
  /** What a dry run has not checked, what the stranded set of a restore lacks, or that earlier key shares apply again. */
  readonly warnings?: readonly string[];
};
