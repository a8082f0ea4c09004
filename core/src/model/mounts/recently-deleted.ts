/**
 * Records which mounts and child namespaces were recently deleted, so that an operator can list them and recover one from a
 * backup. Each deletion is one numbered row. The row is written in the same transaction as the deletion, so the deletion's WAL
 * entry can be found by searching the WAL for the row's key.
 *
 * Each namespace has its own list of rows. When a namespace is deleted, its list is copied into the row that records this in the
 * parent's list. The lists are local to the cluster and its DR secondaries, so they reveal no name that a paths filter withholds
 * from a performance secondary.
 */
import { type Namespace, namespaceId } from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace, storedKey } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { descend, type NamespaceEntry } from '../namespaces/registry.ts';

type DeletionDetails = {
  /** Relative to the namespace of the list: `secret/`, `auth/approle/`, `team/`, `team/secret/`. */
  readonly path: string;
  /** The mount's type, or `namespace`. */
  readonly type: string;
  /** Ms since 1970, when the request ran. Other writes may commit between this time and the deletion. */
  readonly time: number;
  /** The last WAL index when the request ran. The deletion's own WAL entry has a higher index. Release 0.3.0 did not record it. */
  readonly afterIndex?: number | undefined;
  /**
   * Set for a namespace whose API was locked when it was deleted. `id` is its ID or, if it had been recovered from a backup, the
   * ID of the original. `lock` is the hex SHA-256 of its unlock key. Since 0.5.0.
   */
  readonly locked?: { readonly id: string; readonly lock: string } | undefined;
};

/** A deletion as it is listed in some namespace, with the location of the row that first recorded it. */
export type DeletedItem = DeletionDetails & {
  /** The ID of the namespace in which the row was written, and the number of the row. */
  readonly list: string;
  readonly number: number;
  /** The prefix of `path` that leads to the namespace `list`. It is empty when the deletion is listed in that namespace itself. */
  readonly within: string;
};

/** A stored row. For a deleted namespace, `inside` holds that namespace's own list of deletions. */
export type DeletionRow = DeletionDetails & { readonly inside?: readonly DeletedItem[] };

const DELETIONS_PREFIX = 'local/core/recently-deleted/';
const ROWS_MAX = 200;
/** Characters of JSON: enough for a full list with ordinary paths. */
const INSIDE_LENGTH_MAX = 32 * 1024;

/** Appends a deletion to the list of the namespace of `tx`, and drops the oldest rows beyond the limit. */
export async function recordDeletion(tx: Tx, row: DeletionRow): Promise<void> {
  const numbers = await tx.list(DELETIONS_PREFIX);
  putJson(tx, rowKey(Number(numbers.at(-1) ?? 0) + 1), row);
  for (const number of numbers.slice(0, 1 - ROWS_MAX)) tx.delete(DELETIONS_PREFIX + number);
}

/** Returns the newest deletions in a namespace that is about to be deleted, as many as fit into the `inside` field of its row. */
export async function deletedInside(
  tx: ReadTx,
  namespace: Namespace,
  pace: Pace,
): Promise<readonly DeletedItem[]> {
  const inside: DeletedItem[] = [];
  let length = 0;
  for await (const deleted of recentlyDeleted(inNamespace(tx, namespace), pace)) {
    length += JSON.stringify(deleted).length;
    if (length > INSIDE_LENGTH_MAX) break;
    inside.push(deleted);
  }
  return inside;
}

/**
 * Yields the deletions in the namespace of `tx`, newest first. Each deleted namespace is directly followed by the earlier
 * deletions inside it.
 */
export async function* recentlyDeleted(tx: ReadTx, pace: Pace): AsyncGenerator<DeletedItem> {
  for (const number of (await tx.list(DELETIONS_PREFIX)).toReversed()) {
    const row = await getJson<DeletionRow>(tx, DELETIONS_PREFIX + number);
    if (row === undefined) continue;
    const { inside = [], ...details } = row;
    yield { ...details, list: namespaceId(tx.namespace), number: Number(number), within: '' };
    for (const one of inside) yield seenFromAbove(one, row.path);
    await pace();
  }
}

/** The same deletion as an ancestor sees it. `prefix` is the path from that ancestor to the deletion's namespace. */
export function seenFromAbove(deleted: DeletedItem, prefix: string): DeletedItem {
  return { ...deleted, path: prefix + deleted.path, within: prefix + deleted.within };
}

/**
 * The ID of a deletion. It includes the time, because a number is used again after a restore or a failover has undone its
 * deletion.
 */
export function deletionId({ list, number, time }: DeletedItem): string {
  return `${list}-${number}-${time}`;
}

/**
 * Returns the last millisecond before the deletion. The API shows it as `existed_at`, and accepts it as a name for the state just
 * before this deletion.
 */
export function existedAt({ time }: DeletedItem): number {
  return time - 1;
}

/** Returns the full storage key of the deletion's row, by which the deletion's WAL entry is recognized. */
export function deletionKey({ list, number }: DeletedItem): string {
  return storedKey(list === namespaceId(undefined) ? undefined : { id: list }, rowKey(number));
}

function rowKey(number: number): string {
  return DELETIONS_PREFIX + String(number).padStart(12, '0');
}

/** Returns the API lock that a namespace had when it was deleted, if the bounded lists of its ancestors still have its row. */
export async function lockAtDeletion(
  clusterTx: ReadTx,
  { id, originId = id, path }: NamespaceEntry,
  pace: Pace,
): Promise<string | undefined> {
  for (const ancestor of [undefined, ...(await descend(clusterTx, undefined, path)).chain].reverse())
    for await (const { locked } of recentlyDeleted(inNamespace(clusterTx, ancestor), pace))
      if (locked?.id === originId) return locked.lock;
  return undefined;
}
