/** Gives access to the ancestors of a namespace, from which it inherits group members, MFA methods and login enforcements. */

import { namespaceId } from '../../base/namespace.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { descend, namespaceById } from './registry.ts';

/**
 * Returns one view of `tx` for each ancestor of its namespace, the root first. In the root namespace it returns none, without a
 * storage read.
 */
export async function inAncestors(tx: ReadTx): Promise<readonly ReadTx[]> {
  if (tx.namespace === undefined) return [];
  const { chain } = await descend(tx, undefined, tx.namespace.path);
  const above = chain.filter(({ path }) => path !== tx.namespace?.path);
  return [undefined, ...above].map((namespace) => inNamespace(tx, namespace));
}

/**
 * Returns a view of `tx` in the namespace with this ID, which may be `root`. Undefined when that namespace is gone or being
 * deleted.
 */
export async function inNamespaceById(tx: ReadTx, id: string): Promise<ReadTx | undefined> {
  if (id === namespaceId(undefined)) return inNamespace(tx, undefined);
  const entry = await namespaceById(tx, id);
  return entry === undefined || entry.isDeleting ? undefined : inNamespace(tx, entry);
}
