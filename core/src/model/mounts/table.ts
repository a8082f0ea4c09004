/**
 * The mount tables: which backend serves which path.
 *
 * Mounts never nest, so at most one matches a request path, and it is the last one that is sorted at or before that path. Every
 * look-up here is a search, and leaves out the mounts that are hidden on this cluster: shared ones that a paths filter withholds,
 * or whose path a local mount has (hidden.ts). A table has two parts, its local and its shared mounts, and a slot is a mount's
 * sort key there: its namespace ID and path. It sees only the namespace of its transaction, unless its name says otherwise or it
 * searches by UUID. walk.ts iterates over all mounts, and stored-table.ts knows how they are stored.
 */

import { toHex } from '../../base/bytes.ts';
import type { Entropy } from '../../base/env.ts';
import { sameNamespace } from '../../base/namespace.ts';
import { type Pace, UNPACED } from '../../base/pace.ts';
import { Fault } from '../../base/refusal.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { indexDurability } from './durability.ts';
import { descendShown, isHidden, withoutHidden } from './hidden.ts';
import { type MountConfig, type MountEntry, slotIn, slotOf, splitTable } from './mount.ts';
import { heldMounts, includesMount, storeHeldMounts, withMount } from './mount-set.ts';
import { MOUNT_TABLES, partMountBy, partMountOverlapping, partMountsAfter } from './part-search.ts';
import { filtersFollowMount } from './paths-filter.ts';
import { EVERY_MOUNT, type MountSelection } from './sort-orders.ts';
import { changePart, mountOfPart, type TablePart } from './stored-table.ts';

export type MountTable = MountEntry['table'];

export type FoundMount = { readonly mount: MountEntry; readonly rest: string };

export const DEFAULT_CONFIG: MountConfig = {
  defaultLeaseTtlMs: 0,
  maxLeaseTtlMs: 0,
  forceNoCache: false,
  listingVisibility: '',
  auditNonHmacRequestKeys: [],
  auditNonHmacResponseKeys: [],
  passthroughRequestHeaders: [],
  allowedResponseHeaders: [],
  tokenType: 'default-service',
};

/** The mount at or above `path` (with trailing slash, without `auth/`). */
async function mountOver(tx: ReadTx, table: MountTable, path: string): Promise<MountEntry | undefined> {
  const slot = slotIn(tx.namespace, path);
  const shared = await mountOfPart(tx, { table, local: false }, slot);
  if (shared !== undefined && (tx.isOutsideSet || !(await isHidden(tx, shared)))) return shared;
  return mountOfPart(tx, { table, local: true }, slot);
}

/** The row whose path is exactly `path` (with trailing slash, without `auth/`), or undefined. */
export async function mountAt(tx: ReadTx, table: MountTable, path: string): Promise<MountEntry | undefined> {
  const mount = await mountOver(tx, table, path);
  return mount?.path === path ? mount : undefined;
}

/** A mount at, above or below `path` that conflicts with a new one of `part`. Only a local one may hide another. */
export async function conflictingMount(
  tx: ReadTx,
  { table, local }: TablePart,
  path: string,
): Promise<MountEntry | undefined> {
  const [next] = await mountsAfter(tx, table, EVERY_MOUNT, path, 1);
  const shown = next?.path.startsWith(path) ? next : await mountOver(tx, table, path);
  return (
    shown ?? (local ? undefined : partMountOverlapping(tx, { table, local }, slotIn(tx.namespace, path)))
  );
}

/**
 * The mount that serves `requestPath` (without leading slash) and the path below it. A path that lacks only
 * the trailing slash of a mount (`secret`) means the mount's root.
 */
export async function findMount(tx: ReadTx, requestPath: string): Promise<FoundMount | undefined> {
  const { table, path } = splitTable(requestPath);
  const mount = await mountOver(tx, table, `${path}/`);
  return mount && { mount, rest: path.slice(mount.path.length) };
}

/** `findMount` for a path from the root namespace, as tokens, leases and quotas hold it. */
export async function findMountInCluster(tx: ReadTx, requestPath: string): Promise<FoundMount | undefined> {
  const inRoot = await findMount(inNamespace(tx, undefined), requestPath);
  if (inRoot !== undefined) return inRoot;
  const { chain, rest } = await descendShown(tx, undefined, requestPath);
  return chain.length === 0 ? undefined : findMount(inNamespace(tx, chain.at(-1)), rest);
}

/** The mount with that accessor in either table, or undefined. */
export async function mountByAccessor(tx: ReadTx, accessor: string): Promise<MountEntry | undefined> {
  const mount = await mountByAccessorInCluster(tx, accessor);
  return sameNamespace(mount?.namespace, tx.namespace) ? mount : undefined;
}

/** Like `mountByAccessor`, in all namespaces. No two mounts of a cluster have the same accessor. */
export async function mountByAccessorInCluster(
  tx: ReadTx,
  accessor: string,
): Promise<MountEntry | undefined> {
  for (const table of MOUNT_TABLES) {
    const [mount] = await mountsInCluster(tx, table, { order: 'accessor', value: accessor }, '', 1);
    if (mount?.accessor === accessor) return mount;
  }
  return undefined;
}

export async function mountByUuid(tx: ReadTx, part: TablePart, id: string): Promise<MountEntry | undefined> {
  const mount = await partMountBy(tx, part, 'uuid', id);
  return mount === undefined || (await isHidden(tx, mount)) ? undefined : mount;
}

/**
 * Returns up to `limit` mounts of `selection` whose paths sort after `path`, in order. It may return fewer, but returns none only
 * at the end.
 */
export async function mountsAfter(
  tx: ReadTx,
  table: MountTable,
  selection: MountSelection,
  path: string,
  limit: number,
): Promise<readonly MountEntry[]> {
  const isHere = (mount: MountEntry) => sameNamespace(mount.namespace, tx.namespace);
  const slot = slotIn(tx.namespace, path);
  return (await mountsInCluster(tx, table, selection, slot, limit, isHere)).filter(isHere);
}

/** Like `mountsAfter`, for all namespaces and after a slot. A run of hidden mounts is followed only while `goesOn` returns true. */
export async function mountsInCluster(
  tx: ReadTx,
  table: MountTable,
  selection: MountSelection,
  slot: string,
  limit: number,
  goesOn: (hidden: MountEntry) => boolean = () => true,
): Promise<readonly MountEntry[]> {
  let shared: readonly MountEntry[] = [];
  for (let after = slot; shared.length === 0;) {
    const stored = await partMountsAfter(tx, { table, local: false }, selection, after, limit);
    shared = await withoutHidden(tx, stored);
    const last = stored.at(-1);
    if (last === undefined || !goesOn(last)) break;
    after = slotOf(last);
  }
  const local = await partMountsAfter(tx, { table, local: true }, selection, slot, limit);
  const both = [...shared, ...local].sort((a, b) => (slotOf(a) < slotOf(b) ? -1 : 1));
  // After the last mount that was read from one part, that part may have more.
  const last = both.findIndex((mount) => mount === shared.at(-1) || mount === local.at(-1));
  return both.slice(0, Math.min(limit, last + 1));
}

/** The name of the backend whose declared endpoints serve the mount. There are none for a type that this version does not know. */
export function backendOf(mount: MountEntry): string {
  if (mount.type === 'system') return 'sys';
  if (mount.type === 'oidc') return 'jwt';
  if (mount.type === 'openldap') return 'ldap';
  // These types are secrets engines too, with other endpoints.
  if (mount.table === 'auth' && (mount.type === 'aws' || mount.type === 'ldap')) return `${mount.type}-auth`;
  if (mount.type !== 'kv') return mount.type;
  return mount.options?.['version'] === '2' ? 'kv-v2' : 'kv-v1';
}

/** Puts `entry` into its table, replacing the row with its uuid. */
export async function storeMount(tx: Tx, entry: MountEntry, pace: Pace = UNPACED): Promise<void> {
  const before = await partMountBy(tx, entry, 'uuid', entry.uuid);
  await indexDurability(tx, before, entry);
  await filtersFollowMount(tx, { before, after: entry });
  await changePart(tx, entry, { before, after: entry }, pace);
}

/** Removes `entry`, as it was read in `tx`, from its table. */
export async function dropMount(tx: Tx, entry: MountEntry, pace: Pace = UNPACED): Promise<void> {
  await indexDurability(tx, entry);
  await filtersFollowMount(tx, { before: entry });
  if (!entry.local && !tx.isOutsideSet) {
    // A secondary may still have the data of a mount that this primary lacks. Adding the UUID to the mounts whose data this
    // cluster has (`heldMounts`) makes the secondary delete it.
    const held = await heldMounts(tx);
    if (!includesMount(held, entry.uuid)) storeHeldMounts(tx, withMount(held, entry.uuid));
  }
  await changePart(tx, entry, { before: entry }, pace);
}

/** `<type>_<8 hex digits>`. */
export function newAccessor(entropy: Entropy, type: string): string {
  return `${type}_${toHex(entropy.bytes(4))}`;
}

/** Attempts to generate a free accessor. Even in a full table only one in 10,000 is taken. */
const ACCESSOR_DRAWS_MAX = 8;

/** Generates an accessor that no mount has. It has only 32 random bits, so a collision is likely among 100,000 mounts. */
export async function freeAccessor(tx: ReadTx, entropy: Entropy, type: string): Promise<string> {
  for (let draw = 0; draw < ACCESSOR_DRAWS_MAX; draw++) {
    const accessor = newAccessor(entropy, type);
    if ((await mountByAccessorInCluster(tx, accessor)) === undefined) return accessor;
  }
  throw new Fault('the source of randomness gives accessors that are taken');
}
