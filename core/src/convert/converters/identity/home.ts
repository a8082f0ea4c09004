/**
 * Finds the namespace of an entity or group while the identity store is converted from Vault or OpenBao. An `Item` is a
 * converter's context, and is bound to one mount.
 */
import { namespaceSuffixOf } from '../../../base/namespace.ts';
import type { Item } from '../../contract/converter.ts';

/** Returns `item` at the identity mount of a namespace, or undefined if that is not restored. Old objects have '' for the root. */
export function identityIn(item: Item, namespaceId: string): Item | undefined {
  const within = item.namespaceOf(namespaceId || 'root');
  const mount = within && item.mountOf('identity', within);
  return mount && item.at(mount);
}

/**
 * Returns `item` at the namespace into which the entity or group with the storage key `key` was converted, if any. OpenBao ends
 * its ID with that of its namespace.
 */
export async function homeOf(item: Item, id: string, key: string): Promise<Item | undefined> {
  if ((await item.tx.get(key)) !== undefined) return item;
  const other = identityIn(item, namespaceSuffixOf(id) ?? 'root');
  return (await other?.tx.get(key)) === undefined ? undefined : other;
}
