/**
 * Members of deleted groups. A group may have more of them than one record has room for: then an order is left in the record
 * that deletes the group, and the active node works it off. Meanwhile the rows lead to a group that is gone, which counts
 * as none. The rows of a group that has become sharded go the same way.
 */

import type { Signal } from '../../base/env.ts';
import { Refusal } from '../../base/refusal.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { entityGroupKey, GONE_GROUPS, goneGroupKey, groupMemberKey } from './keys.ts';

/** Most members removed in one transaction; each has up to two rows. */
const MEMBERS_AT_ONCE_MAX = 500;

/**
 * Removes the memberships of the group that is being deleted: now, or soon when it is left. `entityIds` are those that have no
 * row below the group. Says whether some are left.
 */
export async function forgetMembers(tx: Tx, groupId: string, entityIds: readonly string[]): Promise<boolean> {
  const rows = await tx.list(groupMemberKey(groupId), { limit: MEMBERS_AT_ONCE_MAX });
  const room = MEMBERS_AT_ONCE_MAX - rows.length;
  for (const id of [...rows, ...entityIds.slice(0, room)]) tx.delete(entityGroupKey(id, groupId));
  for (const id of rows) tx.delete(groupMemberKey(groupId, id));
  const left = room === 0 || entityIds.length > room;
  if (left) putJson(tx, goneGroupKey(groupId), entityIds.slice(room));
  else tx.delete(goneGroupKey(groupId));
  return left;
}

export async function hasLeftMembers(tx: ReadTx, groupId: string): Promise<boolean> {
  return (await tx.get(goneGroupKey(groupId))) !== undefined;
}

/** Refusal 409 for a deleted group that would return too early: former members would count, and present ones lose their rows. */
export async function refuseEarlyReturn(tx: ReadTx, groupId: string): Promise<void> {
  if (await hasLeftMembers(tx, groupId))
    throw new Refusal(409, 'the members of the deleted group are still being removed; try again');
}

/** Works off what `forgetMembers` left. */
export async function forgetLeftMembers(store: Store, signal: Signal): Promise<void> {
  for (const groupId of await store.read((tx) => tx.list(GONE_GROUPS))) {
    const more = () =>
      store.transact(async (tx) => {
        const left = await getJson<readonly string[]>(tx, goneGroupKey(groupId));
        return left !== undefined && forgetMembers(tx, groupId, left);
      });
    while (!signal.aborted && (await more()));
  }
}
