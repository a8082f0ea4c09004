/**
 * The sort orders (indexes) by which a mount table is searched. A key begins with the name of its order and ends with the mount's
 * slot (its namespace ID and path, see mount.ts).
 */
import { SINGLETON_TYPES } from './catalog.ts';
import { type MountEntry, slotOf } from './mount.ts';
import type { Item } from './page-tree.ts';

/** The order by path holds the mounts themselves; the others only lead to a path. */
export type MountItem = Item<MountEntry | null>;

/** Listed in the order of their keys. */
export const SORT_ORDERS = ['accessor', 'path', 'type', 'uuid', 'visibility'] as const;
export type SortOrder = (typeof SORT_ORDERS)[number];

/** The mounts that have `value` in `order`. */
export type MountSelection = { readonly order: SortOrder; readonly value: string };

export const EVERY_MOUNT: MountSelection = { order: 'path', value: '' };
/** The mounts that are shown without a token. */
export const PUBLIC_MOUNTS: MountSelection = { order: 'visibility', value: 'unauth' };

/** The value under which each order indexes a mount. Undefined leaves the mount out of the order. No value has a colon. */
const VALUE_OF: { readonly [order in SortOrder]: (mount: MountEntry) => string | undefined } = {
  accessor: (mount) => mount.accessor,
  path: () => '',
  // Background jobs iterate by type, so leaving out the built-in mounts of namespaces makes an idle namespace cost them nothing.
  type: ({ type, namespace }) => (namespace !== undefined && SINGLETON_TYPES.has(type) ? undefined : type),
  uuid: (mount) => mount.uuid,
  visibility: (mount) => (mount.config.listingVisibility === 'unauth' ? 'unauth' : undefined),
};

export function keyOf({ order, value }: MountSelection, slot: string): string {
  return `${order}:${value}:${slot}`;
}

/** The items of `mounts` in one order, sorted. */
export function itemsOf(mounts: readonly MountEntry[], order: SortOrder): readonly MountItem[] {
  const items: MountItem[] = [];
  for (const mount of mounts) {
    const value = VALUE_OF[order](mount);
    if (value !== undefined)
      items.push([keyOf({ order, value }, slotOf(mount)), order === 'path' ? mount : null]);
  }
  return items.sort((a, b) => (a[0] < b[0] ? -1 : 1));
}
