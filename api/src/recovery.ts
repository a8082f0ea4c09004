/** The responses of sys/recovery. Paths are relative to the request's namespace. No response contains a stored value. */

import { utcOf } from './time.ts';

/** A disabled mount or a deleted namespace. */
export type Deletion = {
  /** The value to pass as `before_deletion` when loading a backup. */
  readonly id: string;
  readonly path: string;
  /** The mount type, or `namespace`. */
  readonly type: string;
  readonly time: string;
  /** The time to recover it from. A load of this time ends with the WAL entry before the deletion. */
  readonly existed_at: string;
  /** A mount or a namespace has the path now: the recovered one, or another. */
  readonly in_use: boolean;
};

export type Deletions = { readonly deleted: readonly Deletion[] };

export type RecoveryChange = {
  /** The path of a mount or a namespace ends in a slash. */
  readonly path: string;
  /** `secret`, `key`, `issuer`, `role`, `policy`, `mount`, `namespace` and so on. */
  readonly kind: string;
  /** Since the snapshot. `replaced`: another mount or namespace has the name now, so it needs a new one. */
  readonly change: 'created' | 'changed' | 'deleted' | 'replaced';
  readonly recoverable: boolean;
  /** When the path was last deleted, if that is known. */
  readonly deleted_at?: string;
  /** In place of `deleted_at`: it was deleted between this time and now. */
  readonly deleted_after?: string;
};

export type RecoveryChanges = {
  readonly changes: readonly RecoveryChange[];
  /** The `cursor` of the next page, valid once; empty after the last. A page before the last may be empty. */
  readonly next: string;
  /** The policies of the token may hide changes. */
  readonly filtered: boolean;
};

export type RecoveryItem = {
  readonly path: string;
  readonly to: string;
  readonly kind: string;
  /** What was done, or in a dry run would be. `conflict`: a client has written it since the dry run. */
  readonly result: 'create' | 'update' | 'same' | 'conflict' | 'refused';
  readonly reason: string;
};

/** Something that was deleted or restricted after the snapshot, and grants access again once it is recovered. */
export type Regained = { readonly path: string; readonly kind: string; readonly reason: string };

/** A difference from the snapshot that the recovery does not undo. */
export type LeftOut = {
  readonly path: string;
  readonly kind: string;
  /** `newer`: it was created since. `kept`: a later change stays on purpose. With `unrecoverable` the recovery is incomplete. */
  readonly cause: 'newer' | 'kept' | 'unrecoverable';
  readonly reason: string;
};

export type Recovery = {
  /** A dry run's ID is the `plan_id` of the recovery. */
  readonly id: string;
  readonly snapshot_id: string;
  readonly path: string;
  readonly to: string;
  readonly dry_run: boolean;
  readonly missing_only: boolean;
  /** Absent before 0.6.0. */
  readonly revive_credentials?: boolean;
  readonly state: 'running' | 'done' | 'failed';
  readonly error: string;
  /** Items, and storage entries of whole mounts. `total` is 0 until a dry run has counted them. */
  readonly progress: { readonly done: number; readonly total: number };
  readonly counts: { readonly [result in RecoveryItem['result']]: number };
  /** The first 500 of each result. */
  readonly items: readonly RecoveryItem[];
  /** The first 10,000. */
  readonly regains: readonly Regained[];
  readonly regains_count: number;
  /** The first 500 of each cause. */
  readonly left_out: readonly LeftOut[];
  readonly left_out_counts: { readonly [cause in LeftOut['cause']]: number };
  /** What does not come back, and what the operator has to do. */
  readonly notes: readonly string[];
};

/** Returns when the item was deleted, as the CLI and the Web UI show it. Empty for other changes. */
export function deletedText({ deleted_at, deleted_after }: RecoveryChange): string {
  if (deleted_at !== undefined) return utcOf(deleted_at);
  return deleted_after === undefined ? '' : `after ${utcOf(deleted_after)}`;
}
