/**
 * Lists the leases of a namespace. Leases are stored by path, so a folder may also hold those of another namespace that had the
 * same path; they are left out.
 */

import { type Namespace, namespacePath, sameNamespace } from '../../base/namespace.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { featureKey } from '../../storage/ledger/features.ts';
import { descendShown } from '../mounts/hidden.ts';
import { LEASE_PREFIX, leaseKey } from '../tokens/keys.ts';
import { isAccessibleNamespace, namespaceOwner } from '../tokens/owner.ts';
import type { SecretLease } from './lease.ts';
import { namesBelow, owns, ownsAnyBelow } from './owned.ts';
import { servedChildAt, storedLeasePrefix } from './resolve-id.ts';

/** Maximum leases that one request examines for a count. */
const COUNT_ROWS_MAX = 10_000;

/** Names below a lease ID prefix that a client gave, folders with a trailing slash. */
export async function listLeases(
  tx: ReadTx,
  prefix: string,
  pace: Pace = UNPACED,
): Promise<readonly string[]> {
  const given = prefix === '' || prefix.endsWith('/') ? prefix : `${prefix}/`;
  const folder = await storedLeasePrefix(tx, given);
  const owner = namespaceOwner(tx);
  // Only replication puts the leases of two namespaces into one folder.
  const mayMix = (await isInSet(tx)) && (await tx.get(featureKey('namespaces'))) !== undefined;
  const own: string[] = [];
  for (const name of await tx.list(LEASE_PREFIX + folder)) {
    await pace();
    if (given === '' && (await servedChildAt(tx, name))) continue;
    const isOwn = name.endsWith('/') ? ownsAnyBelow : owns;
    if (!mayMix || (await isOwn(tx, owner, folder + name)) !== false) own.push(name);
  }
  return own;
}

/**
 * Leases of the namespace whose engine could not revoke them, at most `limit`. Its own come before those of descendants, of which
 * `isShown` selects some.
 */
export async function irrevocableLeases(
  tx: ReadTx,
  limit: number,
  withDescendants = false,
  pace: Pace = UNPACED,
  isShown: (lease: SecretLease) => boolean = () => true,
): Promise<readonly SecretLease[]> {
  const found: SecretLease[] = [];
  let seen = 0;
  for await (const id of secretLeaseIds(tx, tx.namespace, withDescendants, pace)) {
    const lease = await getJson<SecretLease>(tx, leaseKey(id));
    if (lease?.kind === 'secret' && lease.irrevocable) {
      if (
        withDescendants
          ? isShown(lease) && (await isAccessibleNamespace(tx, lease.namespace))
          : sameNamespace(lease.namespace, tx.namespace)
      )
        found.push(lease);
    }
    if (found.length === limit || ++seen === COUNT_ROWS_MAX) break;
    await pace();
  }
  return found;
}

/** The IDs in every folder but `auth/`. The folder of a deleted or hidden child counts as that of a mount. */
async function* secretLeaseIds(
  tx: ReadTx,
  namespace: Namespace | undefined,
  withDescendants: boolean,
  pace: Pace,
): AsyncGenerator<string> {
  const prefix = namespacePath(namespace);
  const children: Namespace[] = [];
  for (const folder of await tx.list(LEASE_PREFIX + prefix)) {
    const [child] = (await descendShown(tx, namespace, folder)).chain;
    if (child !== undefined) children.push(child);
    else if (folder !== 'auth/') yield* namesBelow(tx, LEASE_PREFIX, prefix + folder);
    await pace();
  }
  for (const child of withDescendants ? children : []) yield* secretLeaseIds(tx, child, true, pace);
}
