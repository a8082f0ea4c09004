/**
 * Resolves a lease ID or prefix from a client to its stored form. Stored IDs are relative to the root namespace, and a client's
 * to its own namespace.
 */

import { namespacePath } from '../../base/namespace.ts';
import { badRequest } from '../../base/refusal.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { isServed } from '../mounts/builtin.ts';
import { isNamespaceName } from '../namespaces/names.ts';
import { descend, type NamespaceEntry, namespaceById } from '../namespaces/registry.ts';
import { LEASE_PREFIX, leaseKey } from '../tokens/keys.ts';
import { namespaceOwner } from '../tokens/owner.ts';
import { issuerOf, owns, ownsAnyBelow } from './owned.ts';

/** The end of a whole lease ID: 24 random characters or a token's storage ID, and the ID of its namespace. */
const WITH_NAMESPACE = /\/[0-9A-Za-z]{24,65}\.[0-9A-Za-z]{5,6}$/;
/** Maximum names that the search for the path of an absent namespace reads. */
const SEARCHED_NAMES_MAX = 2000;

/**
 * Returns the stored form of a lease ID. Refusal 400 for a lease that another namespace manages. An unknown ID is taken as one of
 * this namespace.
 */
export async function storedLeaseId(tx: ReadTx, given: string): Promise<string> {
  const here = namespacePath(tx.namespace);
  const id = await findStored(tx, given);
  if (id === undefined) return here + given;
  if (id.startsWith(here) && (await owns(tx, namespaceOwner(tx), id))) return id;
  throw badRequest('invalid lease: it belongs to another namespace; send the request there');
}

/**
 * Returns the stored form of a lease prefix. Refusal 400 if it leads into a child namespace, unless this namespace has leases
 * there too.
 */
export async function storedLeasePrefix(tx: ReadTx, given: string): Promise<string> {
  const stored = await storedLeaseId(tx, given);
  const child = await servedChildAt(tx, given);
  if (child === undefined || (await isStored(tx, stored))) return stored;
  if (!tx.isOutsideSet && (await ownsAnyBelow(tx, namespaceOwner(tx), stored.replace(/\/?$/, '/'))))
    return stored;
  throw badRequest(`these leases belong to the namespace "${child.path}": send the request there`);
}

/** The child namespace that `path` leads into, if requests reach it. */
export async function servedChildAt(tx: ReadTx, path: string): Promise<NamespaceEntry | undefined> {
  const [child] = (await descend(tx, tx.namespace, `${path}/`)).chain;
  return child && (await isServed(tx, child)) ? child : undefined;
}

async function isStored(tx: ReadTx, id: string): Promise<boolean> {
  return (await tx.get(leaseKey(id))) !== undefined;
}

async function findStored(tx: ReadTx, given: string): Promise<string | undefined> {
  const here = namespacePath(tx.namespace);
  if (await isStored(tx, here + given)) return here + given;
  const issuerId = WITH_NAMESPACE.test(given) ? issuerOf(given) : 'root';
  const issuer = issuerId === 'root' ? undefined : await namespaceById(tx, issuerId);
  // The ID may be relative to any ancestor of its namespace.
  const names = namespacePath(issuer).split('/');
  for (const depth of names.keys()) {
    const id = [...names.slice(0, depth), given].join('/');
    if (await isStored(tx, id)) return id;
  }
  return issuer || issuerId === 'root' ? undefined : searchFolders(tx, given);
}

/** The path of an absent namespace is known only to its leases. Refusal 400 when there are too many folders to tell. */
async function searchFolders(tx: ReadTx, given: string): Promise<string | undefined> {
  const folders = [''];
  let budget = SEARCHED_NAMES_MAX;
  for (const folder of folders) {
    const [first] = await tx.list(LEASE_PREFIX + folder, { limit: 1 });
    if (!first?.endsWith('/')) continue;
    const names = await tx.list(LEASE_PREFIX + folder, { limit: budget });
    for (const name of names.filter((one) => one.endsWith('/') && isNamespaceName(one.slice(0, -1)))) {
      if (await isStored(tx, folder + name + given)) return folder + name + given;
      folders.push(folder + name);
    }
    budget -= names.length;
    if (budget === 0)
      throw badRequest(
        'invalid lease: its namespace is not on this cluster; put the former path of that namespace before the ID',
      );
  }
  return undefined;
}
