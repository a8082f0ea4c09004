/**
 * A cluster's own copy of the configuration, for as long as it has dynamic users. An operator may delete the original, and a
 * performance primary may filter the mount away. The users must still be deleted.
 */

import { sameJson } from '../../../../base/json.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import { getFrozenJson, putJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../../storage/barrier/store.ts';
import { hasUsers } from '../../../accounts/serials.ts';
import { DIRECTORY, getRoot, type Root } from '../../../directory/connection.ts';

export const KEPT = 'kept';

/** Returns the connection and bind password with which dynamic users are deleted: the configured ones, or else the local copy. */
export async function getRootOfUsers(view: ReadTx): Promise<Root | undefined> {
  return (await getRoot(view)) ?? getFrozenJson<Root>(view, KEPT);
}

/** Stores the local copy. Call it before a user is created, and before the original is deleted. */
export async function keepRoot(view: Tx): Promise<void> {
  const root = await getRoot(view);
  if (root !== undefined && !sameJson(root, await getFrozenJson(view, KEPT))) putJson(view, KEPT, root);
}

/** Updates the copy after rotations and other changes, and deletes it after the last user. */
export async function refreshKept({ read, write }: ExternalContext): Promise<void> {
  const isStale = await read(async (view) => {
    const kept = await getFrozenJson(view, KEPT);
    return (await hasUsers(view, DIRECTORY))
      ? !sameJson(kept, await getRootOfUsers(view))
      : kept !== undefined;
  });
  if (isStale)
    await write(async (view) => ((await hasUsers(view, DIRECTORY)) ? keepRoot(view) : view.delete(KEPT)));
}
