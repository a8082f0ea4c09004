/**
 * Matches the namespaces and mounts of a loaded snapshot with those of the live data, by ID and never by name. A recovered mount
 * gets a new UUID with the same beginning (stem), by which it is matched too.
 */

import { type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { isHidden } from '../../../model/mounts/hidden.ts';
import {
  isSameMount,
  type MountEntry,
  type MountId,
  mountPrefix,
  uuidStem,
} from '../../../model/mounts/mount.ts';
import { partMountBy } from '../../../model/mounts/part-search.ts';
import { mountAt } from '../../../model/mounts/table.ts';
import {
  descend,
  isSameTenant,
  type NamespaceEntry,
  namespaceById,
} from '../../../model/namespaces/registry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

/** One namespace or mount, in the snapshot (`past`) and in the live data (`now`). */
export type Pair<T> = { readonly past: T; readonly now: T };

/** One namespace in the snapshot and in the live data. Both are undefined for the root namespace. */
export type Tenant = Pair<NamespaceEntry | undefined>;

/**
 * Maximum number of storage folders with the same UUID stem that are examined: that of the mount, and those of earlier ones that
 * are still being deleted.
 */
const RELATIVES_MAX = 64;

/**
 * Returns a namespace in the snapshot and in the live data. Undefined if the snapshot lacks the namespace, or has an earlier
 * owner of its name.
 */
export async function tenantOf(
  { past, live }: { readonly past: ReadTx; readonly live: ReadTx },
  namespace: Namespace | undefined,
): Promise<Tenant | undefined> {
  if (namespace === undefined) return { past: undefined, now: undefined };
  const now = await namespaceById(live, namespace.id);
  const then = (await descend(past, undefined, namespace.path)).chain.at(-1);
  return now && then?.path === now.path && isSameTenant(then, now) ? { past: then, now } : undefined;
}

/** Finds the mount in `tx` that is the same as `mount` or shares its UUID stem, in any namespace. Not for built-in mounts. */
export async function relativeOf(tx: ReadTx, mount: MountEntry): Promise<MountEntry | undefined> {
  const found =
    (await partMountBy(tx, mount, 'uuid', mount.uuid)) ??
    (await partMountBy(tx, mount, 'accessor', mount.accessor));
  return found !== undefined && isSameMount(found, mount) ? found : withSameStem(tx, mount);
}

/** The mount that was recovered from the one with this UUID, for the same tenant. */
export async function successorOf(
  tx: ReadTx,
  table: MountEntry['table'],
  uuid: string,
): Promise<MountEntry | undefined> {
  for (const local of [false, true]) {
    const found = await withSameStem(tx, { table, local, uuid });
    if (found?.formerUuids?.includes(uuid)) return found;
  }
  return undefined;
}

/** Finds a mount whose UUID has the same stem. It scans storage folders, so it misses a mount without entries. */
async function withSameStem(tx: ReadTx, mount: MountId): Promise<MountEntry | undefined> {
  const stem = uuidStem(mount.uuid);
  const area = mountPrefix(mount).slice(0, -mount.uuid.length - 1);
  for (let after = stem, seen = 0; seen < RELATIVES_MAX; seen++) {
    const [folder] = await tx.list(area, { after, limit: 1 });
    if (!folder?.startsWith(stem)) break;
    const relative = await partMountBy(tx, mount, 'uuid', folder.slice(0, -1));
    if (relative !== undefined) return relative;
    after = folder;
  }
  return undefined;
}

/** As `relativeOf`, but only if the mount is in `namespace` and this cluster holds its data. */
export async function counterpart(
  tx: ReadTx,
  namespace: Namespace | undefined,
  mount: MountEntry,
): Promise<MountEntry | undefined> {
  if (SINGLETON_TYPES.has(mount.type)) return mountAt(inNamespace(tx, namespace), mount.table, mount.path);
  const found = await relativeOf(tx, mount);
  return found && sameNamespace(found.namespace, namespace) && !(await isHidden(tx, found))
    ? found
    : undefined;
}
