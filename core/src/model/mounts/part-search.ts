/**
 * Searches one part of a mount table (its local mounts, or its shared ones) as it is stored, including mounts that are hidden on
 * this cluster. Paths are given as slots: the sort keys of the table, which combine namespace ID and mount path (mount.ts).
 */

import type { Namespace } from '../../base/namespace.ts';
import { inBatches, type Pace } from '../../base/pace.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { descend } from '../namespaces/registry.ts';
import { type MountEntry, mountRequestPath, slotIn, slotOf, splitTable } from './mount.ts';
import { includesMount, type MountSet } from './mount-set.ts';
import { EVERY_MOUNT, keyOf, type MountSelection } from './sort-orders.ts';
import { itemsAfter, mountOfPart, type TablePart } from './stored-table.ts';

export const MOUNT_TABLES: readonly TablePart['table'][] = ['mounts', 'auth'];

/** Maximum characters of mounts that `partMountsAfter` gathers from many pages. */
const BATCH_LENGTH_MAX: number = 256 * 1024;
const WALKED_MOUNTS_MAX = 128;

/**
 * Returns up to `limit` mounts of `selection` whose paths sort after `path`, in order. It may return fewer, but returns none only
 * at the end.
 */
export async function partMountsAfter(
  tx: ReadTx,
  part: TablePart,
  selection: MountSelection,
  path: string,
  limit: number,
): Promise<readonly MountEntry[]> {
  const prefix = keyOf(selection, '');
  const mounts: MountEntry[] = [];
  let length = 0;
  for (const [key, value] of await itemsAfter(tx, part, selection.order, prefix + path)) {
    if (!key.startsWith(prefix) || mounts.length === limit || length > BATCH_LENGTH_MAX) break;
    const mount = value ?? (await mountOfPart(tx, part, key.slice(prefix.length)));
    if (mount === undefined) continue;
    mounts.push(mount);
    if (value === null && limit > 1) length += JSON.stringify(mount).length;
  }
  return mounts;
}

/** Returns the mount with the given UUID or accessor. */
export async function partMountBy(
  tx: ReadTx,
  part: TablePart,
  order: 'uuid' | 'accessor',
  value: string,
): Promise<MountEntry | undefined> {
  const [mount] = await partMountsAfter(tx, part, { order, value }, '', 1);
  return mount?.[order] === value ? mount : undefined;
}

/** The first mount below `path`, or else the one at or above it. */
export async function partMountOverlapping(
  tx: ReadTx,
  part: TablePart,
  path: string,
): Promise<MountEntry | undefined> {
  const [next] = await partMountsAfter(tx, part, EVERY_MOUNT, path, 1);
  return next && slotOf(next).startsWith(path) ? next : mountOfPart(tx, part, path);
}

/** The mount at or above a request path from the root namespace, which ends with a slash. */
export async function partMountCovering(
  tx: ReadTx,
  local: boolean,
  requestPath: string,
): Promise<MountEntry | undefined> {
  const { chain, rest } = await descend(tx, undefined, requestPath);
  const { table, path } = splitTable(rest);
  return mountOfPart(tx, { table, local }, slotIn(chain.at(-1), path));
}

/** The mounts whose paths follow `after`, sorted. */
export function eachMountInPart(
  tx: ReadTx,
  part: TablePart,
  pace: Pace,
  after = '',
): AsyncGenerator<MountEntry> {
  return inBatches(pace, (last) =>
    partMountsAfter(tx, part, EVERY_MOUNT, last ? slotOf(last) : after, WALKED_MOUNTS_MAX),
  );
}

/** The shared mounts of one namespace. */
export async function* sharedMountsOf(
  tx: ReadTx,
  namespace: Namespace,
  pace: Pace,
): AsyncGenerator<MountEntry> {
  for (const table of MOUNT_TABLES) {
    for await (const mount of eachMountInPart(tx, { table, local: false }, pace, slotIn(namespace, ''))) {
      if (mount.namespace?.id !== namespace.id) break;
      yield mount;
    }
  }
}

/** The shared mounts that are in `set`, sorted by request path. */
export async function sharedMountsIn(tx: ReadTx, set: MountSet, pace: Pace): Promise<readonly MountEntry[]> {
  const found: MountEntry[] = [];
  for (const table of MOUNT_TABLES) {
    const part = { table, local: false };
    if (set.kind === 'except') {
      for await (const mount of eachMountInPart(tx, part, pace))
        if (includesMount(set, mount.uuid)) found.push(mount);
      continue;
    }
    for (const uuid of set.uuids) {
      const mount = await partMountBy(tx, part, 'uuid', uuid);
      if (mount !== undefined) found.push(mount);
      await pace();
    }
  }
  return found.sort((a, b) => (mountRequestPath(a) < mountRequestPath(b) ? -1 : 1));
}
