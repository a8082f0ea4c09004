/** The status of a loaded snapshot, and how a request names one. */

export const READ_SNAPSHOT_PARAMETER = 'read_snapshot_id';
export const RECOVER_SNAPSHOT_PARAMETER = 'recover_snapshot_id';
export const RECOVER_SNAPSHOT_HEADER = 'x-vault-recover-snapshot-id';
export const RECOVER_SOURCE_HEADER = 'x-vault-recover-source-path';

export type LoadedSnapshotStatus = {
  readonly snapshot_id: string;
  readonly status: 'loading' | 'ready' | 'error';
  readonly error?: string;
  readonly cluster_id: string;
  readonly created_at: string;
  readonly expires_at: string;
  /** The name of the backup. */
  readonly auto_config_name?: string;
  readonly url?: string;
  /** The data is as of this time. Empty while a file is being uploaded. */
  readonly time: string;
  /** Of its last WAL entry, once it is ready. */
  readonly index?: number;
  readonly done_bytes: number;
  /** 0 when unknown. */
  readonly total_bytes: number;
  readonly percent: number;
};
