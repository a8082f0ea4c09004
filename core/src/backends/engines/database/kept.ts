/**
 * A cluster's local copy of each connection that it has users of. In a performance replication set the primary may delete the
 * connection or the mount, or filter the mount out, without knowing of these users, which must still be dropped.
 */

import { type Bytes, fromBase64, toBase64 } from '../../../base/bytes.ts';
import { sameJson } from '../../../base/json.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { isSplit } from '../../../model/mounts/split-view.ts';
import { getFrozenJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { getPassword, type Password } from '../../accounts/password.ts';
import { findSeed, getSeed } from '../../accounts/seed.ts';
import { connectionsWithUsers, hasUsers } from '../../accounts/serials.ts';
import { type Connection, getConnectionOrRetired } from './connection.ts';

export const KEPT = 'kept/';

/**
 * The local copy. `seed` is the mount's secret from which passwords are derived, in base64. A rotation and the deletion may be
 * replicated together, and the seed allows the newer password to be recomputed.
 */
type LocalCopy = { readonly connection: Connection; readonly password: Password; readonly seed: string };

export function getLocalCopy(view: ReadTx, name: string): Promise<LocalCopy | undefined> {
  return getFrozenJson<LocalCopy>(view, KEPT + name);
}

/** Returns the connection through which its dynamic users are dropped: the live one, else the retired one, else the local copy. */
export async function getConnectionOfUsers(view: ReadTx, name: string): Promise<Connection | undefined> {
  return (await getConnectionOrRetired(view, name)) ?? (await getLocalCopy(view, name))?.connection;
}

/** Returns the mount's seed, or that of the connection's local copy if the mount's is gone. */
export async function getSeedOfUsers(view: ReadTx, name: string): Promise<Bytes> {
  const kept = (await findSeed(view)) ? undefined : await getLocalCopy(view, name);
  return (kept && fromBase64(kept.seed)) ?? getSeed(view);
}

/** Stores a local copy of the connection. Call it before a user is created. */
export async function keepConnection(view: Tx, name: string): Promise<void> {
  const copy = isSplit(view) ? await newerCopy(view, name) : undefined;
  if (copy !== undefined) putJson(view, KEPT + name, copy);
}

/** Updates the copies after rotations and other changes, and deletes those of connections without users. */
export async function refreshKept({ read, write }: ExternalContext): Promise<void> {
  const [used = [], kept = []] = await read(async (view) =>
    isSplit(view) ? [await connectionsWithUsers(view), await view.list(KEPT)] : [],
  );
  for (const name of used) {
    if (await read((view) => newerCopy(view, name))) await write((view) => keepConnection(view, name));
  }
  for (const name of kept.filter((one) => !used.includes(one))) {
    await write(async (view) => {
      if (!(await hasUsers(view, name))) view.delete(KEPT + name);
    });
  }
}

/** Returns an updated copy, or undefined if the stored one is current or the original is deleted. */
async function newerCopy(view: ReadTx, name: string): Promise<LocalCopy | undefined> {
  const connection = await getConnectionOrRetired(view, name);
  const password = await getPassword(view, `root/${name}`);
  const seed = await findSeed(view);
  const copy = connection && password && seed && { connection, password, seed: toBase64(seed) };
  return sameJson(copy, await getLocalCopy(view, name)) ? undefined : copy;
}
