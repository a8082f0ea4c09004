/** Paths for unauthenticated responses. For anything in a namespace they show only the namespace's ID. */

import { namespaceId } from '../../base/namespace.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { featureKey } from '../../storage/ledger/features.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import { findMountInCluster } from './table.ts';

export function publicMountPath(mount: MountEntry): string {
  return publicPathIn(namespaceId(mount.namespace), mountRequestPath(mount));
}

export function publicPathIn(id: string, mountPath: string): string {
  return id === 'root' ? mountPath : `a mount in the namespace with ID ${id}`;
}

/**
 * Returns how an unauthenticated response may show `path`, which is relative to the root namespace. A path without a mount is not
 * shown, because it may begin with the name of a deleted namespace.
 */
export async function publicPath(tx: ReadTx, path: string): Promise<string> {
  if (!path.includes('/') || (await tx.get(featureKey('namespaces'))) === undefined) return path;
  const mount = (await findMountInCluster(tx, path))?.mount;
  if (mount === undefined) return 'a mount that was moved or disabled';
  return mount.namespace ? publicMountPath(mount) : path;
}
