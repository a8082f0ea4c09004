/**
 * The mount or namespace that owns a token or a lease. Tokens and leases are stored by path, and one path may hold those of
 * several owners: after a move, a reused name, or a lost write. So a path only says where to search, and ownership is checked by
 * ID.
 */

import { isWithin, type Namespace, namespaceId } from '../../base/namespace.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { isServed } from '../mounts/builtin.ts';
import type { MountEntry } from '../mounts/mount.ts';
import { findTombstone } from '../mounts/tombstones.ts';
import { liveChain, namespaceById } from '../namespaces/registry.ts';
import type { TokenEntry } from './token.ts';

export type MountOwner = {
  readonly kind: 'mount';
  readonly uuid: string;
  /**
   * The namespaces that the mount has been in. A token without a mount UUID belongs to the mount if it is in one of them.
   * Undefined matches all such tokens.
   */
  readonly namespaceIds: readonly string[] | undefined;
};

export type LeaseOwner = MountOwner | { readonly kind: 'namespace'; readonly id: string };

export function mountOwner({ uuid, namespace }: MountEntry): MountOwner {
  return { kind: 'mount', uuid, namespaceIds: [namespaceId(namespace)] };
}

export function namespaceOwner({ namespace }: ReadTx): LeaseOwner {
  return { kind: 'namespace', id: namespaceId(namespace) };
}

export function ownsToken(owner: LeaseOwner, { namespace, mountUuid }: TokenEntry): boolean {
  if (owner.kind === 'namespace') return owner.id === namespaceId(namespace);
  if (mountUuid !== undefined) return mountUuid === owner.uuid;
  return owner.namespaceIds?.includes(namespaceId(namespace)) ?? true;
}

/**
 * Whether the namespace `id` may manage the tokens and leases that the namespace `issuerId` has stored below its path. It manages
 * its own, and those of descendants that this cluster does not serve. The ancestors of a lost namespace are unknown, so only the
 * root namespace manages that one's.
 */
export async function managesLeasesOf(tx: ReadTx, id: string, issuerId: string): Promise<boolean> {
  if (issuerId === id || issuerId === 'root') return issuerId === id;
  const issuer = await namespaceById(tx, issuerId);
  if (issuer !== undefined && (await isServed(tx, issuer))) return false;
  // Outside a replication set, a name is not used again while leases remain below it.
  if (id === 'root' || !(await isInSet(tx))) return true;
  let above: string | undefined = issuerId;
  while (above !== undefined && above !== id) above = await parentOf(tx, above);
  return above === id;
}

/**
 * Whether `namespace` is that of `tx` or a descendant. A namespace that no longer exists counts only if that of `tx` manages its
 * leases.
 */
export async function isAccessibleNamespace(tx: ReadTx, namespace: Namespace | undefined): Promise<boolean> {
  if (!isWithin(namespace, tx.namespace)) return false;
  return (
    (await liveChain(tx, namespace)) !== undefined ||
    managesLeasesOf(tx, namespaceId(tx.namespace), namespaceId(namespace))
  );
}

async function parentOf(tx: ReadTx, id: string): Promise<string | undefined> {
  return ((await namespaceById(tx, id)) ?? (await findTombstone(tx, 'namespace', id)))?.parentId;
}
