/**
 * Members of deleted groups. A group may have more of them than one record has room for: then an order is left in the record
 * that deletes the group, and the active node works it off. Meanwhile the rows lead to a group that is gone, which counts
 * as none.
 */

import type { Signal } from '../../base/env.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { Store, Tx } from '../../storage/barrier/store.ts';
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
  for (const id of [...rows, ...entityIds.slice(0, room)]) {
    tx.delete(entityGroupKey(id, groupId));
    tx.delete(groupMemberKey(groupId, id));
  }
  const left = room === 0 || entityIds.length > room;
  if (left) putJson(tx, goneGroupKey(groupId), entityIds.slice(room));
  else tx.delete(goneGroupKey(groupId));
  return left;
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
