/**
 * The shared mounts that do not exist on this cluster, although the table has them. The table of a performance replication set is
 * replicated whole. A shared mount is hidden on a cluster that does not hold its data (a paths filter withholds it), or that has
 * a local mount with its path or accessor: the primary cannot know the local mounts of its secondaries. So the mounts that are
 * not hidden never nest.
 *
 * In the same way a local mount hides a namespace whose name begins its path. So no path has two meanings. Nothing is hidden on a
 * cluster that has never used performance replication (`tx.isOutsideSet`). A "part" is the local or the shared half of a mount
 * table, and a "slot" is a mount's sort key there.
 */

import {
  builtinUuid,
  type Namespace,
  namespacePath,
  relativeTo,
  sameNamespace,
} from '../../base/namespace.ts';
import type { Pace } from '../../base/pace.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type Descent, descend, nameOf } from '../namespaces/registry.ts';
import { type MountEntry, slotIn, slotOf } from './mount.ts';
import { complement, heldMounts, includesMount, mountSet, storeHeldMounts } from './mount-set.ts';
import {
  eachMountInPart,
  MOUNT_TABLES,
  partMountBy,
  partMountCovering,
  partMountOverlapping,
  sharedMountsIn,
} from './part-search.ts';
import { mountOfPart } from './stored-table.ts';

/** A shared mount whose data this cluster holds, and the local mount that hides it. */
export type MountConflict = {
  readonly shared: MountEntry;
  readonly local: MountEntry;
  readonly reason: 'path' | 'accessor';
};

const LOCAL_ENGINES = { table: 'mounts', local: true } as const;

export async function isHidden(tx: ReadTx, mount: MountEntry): Promise<boolean> {
  if (mount.local || tx.isOutsideSet) return false;
  const local = { table: mount.table, local: true };
  return (
    !includesMount(await heldMounts(tx), mount.uuid) ||
    (await partMountOverlapping(tx, local, slotOf(mount))) !== undefined ||
    (await partMountBy(tx, local, 'accessor', mount.accessor)) !== undefined
  );
}

/** Like `descend`, follows `path` through nested namespaces, but stops at the first namespace that a local mount hides. */
export async function descendShown(tx: ReadTx, from: Namespace | undefined, path: string): Promise<Descent> {
  const whole = await descend(tx, from, path);
  if (tx.isOutsideSet) return whole;
  for (const [at, entry] of whole.chain.entries()) {
    const parent = whole.chain[at - 1] ?? from;
    if (await partMountOverlapping(tx, LOCAL_ENGINES, slotIn(parent, `${nameOf(entry)}/`)))
      return { chain: whole.chain.slice(0, at), rest: relativeTo(parent, namespacePath(from) + path) };
  }
  return whole;
}

/** The namespaces that local mounts hide, without their descendants. */
export async function* namespaceConflicts(
  tx: ReadTx,
  pace: Pace,
): AsyncGenerator<{ readonly namespace: Namespace; readonly local: MountEntry }> {
  const held = await heldMounts(tx);
  for await (const local of eachMountInPart(tx, LOCAL_ENGINES, pace)) {
    const [namespace] = (await descend(tx, local.namespace, local.path)).chain;
    if (namespace && includesMount(held, builtinUuid('system', namespace.id))) yield { namespace, local };
  }
}

export async function withoutHidden(
  tx: ReadTx,
  mounts: readonly MountEntry[],
): Promise<readonly MountEntry[]> {
  if (tx.isOutsideSet) return mounts;
  const shown: MountEntry[] = [];
  for (const mount of mounts) if (!(await isHidden(tx, mount))) shown.push(mount);
  return shown;
}

/** The shared mount that would serve `requestPath`, if this cluster lacks its data. */
export async function lackingMountOver(tx: ReadTx, requestPath: string): Promise<MountEntry | undefined> {
  if (tx.isOutsideSet) return undefined;
  const mount = await partMountCovering(tx, false, `${namespacePath(tx.namespace)}${requestPath}/`);
  if (mount === undefined || !sameNamespace(mount.namespace, tx.namespace)) return undefined;
  return includesMount(await heldMounts(tx), mount.uuid) ? undefined : mount;
}

/** The shared mounts whose data this cluster lacks, sorted by request path. */
export async function lackingMounts(tx: ReadTx, pace: Pace): Promise<readonly MountEntry[]> {
  return sharedMountsIn(tx, complement(await heldMounts(tx)), pace);
}

/**
 * Called when a performance secondary is promoted. Records that it still lacks the data of the mounts that it lacks now, and will
 * hold that of every new mount.
 */
export async function holdNewMounts(tx: Tx, pace: Pace): Promise<void> {
  const uuids = (await lackingMounts(tx, pace)).map(({ uuid }) => uuid);
  storeHeldMounts(tx, mountSet('except', uuids));
}

/** Yields the shared mounts that local mounts hide. */
export async function* mountConflicts(tx: ReadTx, pace: Pace): AsyncGenerator<MountConflict> {
  const held = await heldMounts(tx);
  for (const table of MOUNT_TABLES) {
    for await (const local of eachMountInPart(tx, { table, local: true }, pace)) {
      for await (const conflict of conflictsWith(tx, local, pace)) {
        if (includesMount(held, conflict.shared.uuid)) yield conflict;
      }
    }
  }
}

async function* conflictsWith(tx: ReadTx, local: MountEntry, pace: Pace): AsyncGenerator<MountConflict> {
  const part = { table: local.table, local: false };
  const twin = await partMountBy(tx, part, 'accessor', local.accessor);
  if (twin !== undefined) yield { shared: twin, local, reason: 'accessor' };
  const over = await mountOfPart(tx, part, slotOf(local));
  if (over !== undefined) yield { shared: over, local, reason: 'path' };
  for await (const shared of eachMountInPart(tx, part, pace, slotOf(local))) {
    if (!slotOf(shared).startsWith(slotOf(local))) return;
    yield { shared, local, reason: 'path' };
  }
}
