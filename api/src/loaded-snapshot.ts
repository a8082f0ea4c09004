/**
 * The status of a loaded snapshot, and how a request names one. A loaded snapshot is a read-only copy of earlier data, from which
 * deleted items can be read or recovered.
 */
import type { Deletion } from './recovery.ts';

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
  /** The ID of a deletion, if the data ends with the WAL entry before it. */
  readonly before_deletion?: string;
  /** The index of its last WAL entry, once it is ready. */
  readonly index?: number;
  /** Says that earlier versions of the files are read. */
  readonly warnings?: readonly string[];
  readonly done_bytes: number;
  /** 0 when unknown. */
  readonly total_bytes: number;
  readonly percent: number;
};

/** The point in time to load: a time in ms since 1970, or the state before the deletion with this ID. */
export type LoadPoint = { readonly time: number; readonly deletion?: string | undefined };

/** Returns the point in time just before a deletion. */
export function pointBefore({ id, existed_at }: Deletion): LoadPoint {
  return { time: Date.parse(existed_at), deletion: id };
}

/** The fields of the request that loads `point`. */
export function loadFields({ time, deletion }: LoadPoint): Readonly<Record<string, string>> {
  return deletion === undefined ? { time: new Date(time).toISOString() } : { before_deletion: deletion };
}

/** Whether a snapshot that is loaded already can be used for `point`. */
export function isLoadOf(loaded: LoadedSnapshotStatus, { time, deletion }: LoadPoint): boolean {
  if (loaded.status === 'error') return false;
  return deletion === undefined ? Date.parse(loaded.time) === time : loaded.before_deletion === deletion;
}
