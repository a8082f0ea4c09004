/**
 * Suspends the tokens of an auth mount that is shared by performance replication, but currently absent from this cluster. They
 * are invalid until the mount is back at its path.
 */
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { findMountInCluster } from '../mounts/table.ts';
import { suspensionKey } from './keys.ts';
import { type MountOwner, ownsToken } from './owner.ts';
import type { TokenEntry } from './token.ts';

export async function suspendTokens(tx: Tx, mountPath: string, owner: MountOwner): Promise<void> {
  const owners = await suspendedAt(tx, mountPath);
  if (!owners.some(({ uuid }) => uuid === owner.uuid))
    putJson(tx, suspensionKey(mountPath), [...owners, owner]);
}

export async function endSuspension(tx: Tx, mountPath: string, owner: MountOwner): Promise<void> {
  const owners = await suspendedAt(tx, mountPath);
  const others = owners.filter(({ uuid }) => uuid !== owner.uuid);
  if (others.length === owners.length) return;
  if (others.length === 0) tx.delete(suspensionKey(mountPath));
  else putJson(tx, suspensionKey(mountPath), others);
}

export async function isSuspended(tx: ReadTx, token: TokenEntry): Promise<boolean> {
  const owner = (await suspendedAt(tx, token.mountPath)).find((one) => ownsToken(one, token));
  return owner !== undefined && (await findMountInCluster(tx, token.mountPath))?.mount.uuid !== owner.uuid;
}

async function suspendedAt(tx: ReadTx, mountPath: string): Promise<readonly MountOwner[]> {
  return (await getFrozenJson<readonly MountOwner[]>(tx, suspensionKey(mountPath))) ?? [];
}
