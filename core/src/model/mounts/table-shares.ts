/**
 * Limits each namespace to a share of the mount table's size. The "weight" of a namespace is the bytes that its mounts and those
 * of its descendants take. A table that is stored as a tree of pages has one item for each namespace, with the weight in its key
 * (docs/formats/mount-table.md). A table that is stored as a list is too small to need limits.
 *
 * Only growth is refused, so a table that is beyond a limit still opens, serves and shrinks.
 */

import { utf8 } from '../../base/bytes.ts';
import { availableShare, OverShare, ownerOf } from '../../base/shares.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { MountEntry } from './mount.ts';
import type { PageTree } from './page-tree.ts';
import type { MountItem } from './sort-orders.ts';

/** A mount is added (only `after`), removed (only `before`) or changed. */
export type MountChange = {
  readonly before?: MountEntry | undefined;
  readonly after?: MountEntry | undefined;
};

/** The size limit of a mount outside the root namespace, with its description and options. An ordinary one has 500 bytes. */
const MOUNT_BYTES_MAX = 64 * 1024;
/** Only the root namespace gets the last bytes of a table: some 8,000 mounts. */
const ROOT_RESERVE_BYTES = 4 * 1024 * 1024;

/** Returns the bytes that a mount adds to a mount list. */
export function bytesOf(mount: MountEntry | undefined): number {
  return mount === undefined ? 0 : utf8(JSON.stringify(mount)).length + 1;
}

export function checkMountSize({ before, after }: MountChange): void {
  // A larger mount of an earlier version can still be tuned.
  if (
    after?.namespace === undefined ||
    bytesOf(after) <= MOUNT_BYTES_MAX ||
    bytesOf(before) > MOUNT_BYTES_MAX
  )
    return;
  throw new OverShare(
    'mount_table',
    413,
    `the description, options and settings of a mount in a namespace are limited to ${MOUNT_BYTES_MAX} bytes`,
  );
}

/** Returns the weight items for a new tree, sorted. They sort after the items of every index. */
export function weightItems(mounts: readonly MountEntry[]): readonly MountItem[] {
  const weights = new Map<string, number>();
  for (const mount of mounts) addWeight(weights, mount, 1);
  return [...weights]
    .map(([prefix, bytes]) => prefix + bytes)
    .sort()
    .map((key) => [key, null]);
}

/** Updates the weights for a change to a tree that had `freeBytes` left. Throws OverShare if a namespace would exceed its share. */
export async function changeWeights(
  tree: PageTree<MountEntry | null, Tx>,
  { before, after }: MountChange,
  freeBytes: number,
  nextPageId: () => number,
): Promise<void> {
  const changes = new Map<string, number>();
  addWeight(changes, after, 1);
  addWeight(changes, before, -1);
  // The levels of `after` come first, from the outermost. Only they can grow.
  const levels: number[] = [];
  for (const [prefix, change] of changes) {
    const [[key] = ['']] = await tree.after(prefix);
    const held = key.startsWith(prefix) ? Number(key.slice(prefix.length)) : 0;
    levels.push(held);
    if (change === 0) continue;
    if (change > availableShare(freeBytes - ROOT_RESERVE_BYTES, levels))
      throw new OverShare(
        'mount_table',
        413,
        'this namespace has used its share of the mount table: remove mounts or child namespaces',
      );
    if (held > 0) await tree.set(key, undefined, nextPageId);
    if (held + change > 0) await tree.set(prefix + (held + change), null, nextPageId);
  }
}

function addWeight(weights: Map<string, number>, mount: MountEntry | undefined, sign: 1 | -1): void {
  let path = '';
  for (const name of ownerOf(mount?.namespace)) {
    path += name;
    const prefix = `weight:${path}/`;
    weights.set(prefix, (weights.get(prefix) ?? 0) + sign * bytesOf(mount));
  }
}
