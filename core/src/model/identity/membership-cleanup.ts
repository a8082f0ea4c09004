/**
 * Removes the membership rows of deleted groups. A group may have more of them than fit in one WAL entry. The transaction that
 * deletes the group then leaves a marker, and the active node removes the rest in the background. Meanwhile rows that lead to a
 * deleted group are ignored. The rows of a group that has become sharded are removed in the same way.
 */

import type { Signal } from '../../base/env.ts';
import { Refusal } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { DELETED_GROUPS, deletedGroupKey, entityGroupKey, groupMemberKey } from './keys.ts';

/** Maximum members removed in one transaction; each has up to two rows. */
const MEMBERS_AT_ONCE_MAX = 500;

/**
 * Removes the memberships of a group that is being deleted, or as many as fit. `entityIds` are the members that have no row below
 * the group. Returns whether some are left for the background job.
 */
export async function removeMemberships(
  tx: Tx,
  groupId: string,
  entityIds: readonly string[],
): Promise<boolean> {
  const rows = await tx.list(groupMemberKey(groupId), { limit: MEMBERS_AT_ONCE_MAX });
  const capacity = MEMBERS_AT_ONCE_MAX - rows.length;
  for (const id of [...rows, ...entityIds.slice(0, capacity)]) tx.delete(entityGroupKey(id, groupId));
  for (const id of rows) tx.delete(groupMemberKey(groupId, id));
  const left = capacity === 0 || entityIds.length > capacity;
  if (left) putJson(tx, deletedGroupKey(groupId), entityIds.slice(capacity));
  else tx.delete(deletedGroupKey(groupId));
  return left;
}

export async function hasPendingMemberships(tx: ReadTx, groupId: string): Promise<boolean> {
  return (await tx.get(deletedGroupKey(groupId))) !== undefined;
}

/**
 * Throws Refusal 409 if a deleted group is recreated before its rows are removed: former members would count, and current ones
 * would lose their rows.
 */
export async function refuseEarlyReturn(tx: ReadTx, groupId: string): Promise<void> {
  if (await hasPendingMemberships(tx, groupId))
    throw new Refusal(409, 'the members of the deleted group are still being removed; try again');
}

/** Removes the memberships that `removeMemberships` has left. */
export async function removePendingMemberships(store: Store, signal: Signal): Promise<void> {
  for (const groupId of await store.read((tx) => tx.list(DELETED_GROUPS))) {
    const more = () =>
      store.transact(async (tx) => {
        const left = await getJson<readonly string[]>(tx, deletedGroupKey(groupId));
        return left !== undefined && removeMemberships(tx, groupId, left);
      });
    while (!signal.aborted && (await more()));
  }
}
