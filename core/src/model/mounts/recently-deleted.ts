/**
 * When mounts and child namespaces were deleted, so that an operator knows which time to recover. Each namespace has its own list,
 * which ends with it. The list is local to the cluster and its DR secondaries, so no name passes a paths filter.
 */
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

export type Deleted = {
  /** In its namespace: `secret/`, `auth/approle/`, `team/`. */
  readonly path: string;
  /** That of the mount, or `namespace`. */
  readonly type: string;
  /** Ms since 1970; never later than the WAL entry of the deletion. */
  readonly time: number;
};

const DELETED = 'local/core/recently-deleted/';
const KEPT_MAX = 200;

export async function noteDeleted(tx: Tx, deleted: Deleted): Promise<void> {
  const numbers = await tx.list(DELETED);
  putJson(tx, DELETED + String(Number(numbers.at(-1) ?? 0) + 1).padStart(12, '0'), deleted);
  for (const number of numbers.slice(0, 1 - KEPT_MAX)) tx.delete(DELETED + number);
}

/** Newest first. */
export async function recentlyDeleted(tx: ReadTx): Promise<readonly Deleted[]> {
  const numbers = await tx.list(DELETED);
  const rows = await Promise.all(numbers.map((number) => getJson<Deleted>(tx, DELETED + number)));
  return rows.filter((row) => row !== undefined).reverse();
}
