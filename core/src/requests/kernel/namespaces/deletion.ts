/**
 * Deletes namespaces that are marked for deletion. Each step is one commit and removes one mount, which revokes its tokens and
 * leases and schedules the deletion of its data. So a crash or a promotion only continues the work.
 */

import type { Signal } from '../../../base/env.ts';
import { builtinUuid, type Namespace, sameNamespace } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { unindexNextGroup } from '../../../model/identity/foreign-members.ts';
import { isServed } from '../../../model/mounts/builtin.ts';
import { SINGLETON_TYPES } from '../../../model/mounts/catalog.ts';
import { keepIndexed } from '../../../model/mounts/durability.ts';
import { type MountDeps, unmount } from '../../../model/mounts/lifecycle.ts';
import { FIRST_NAMESPACE_SLOT, type MountEntry, slotIn, slotOf } from '../../../model/mounts/mount.ts';
import { MOUNT_TABLES, partMountsAfter } from '../../../model/mounts/part-search.ts';
import { deleteQuotasOfNamespace } from '../../../model/mounts/quotas.ts';
import { isDiscarded, retain, retainableOf, unlistRetained } from '../../../model/mounts/retained.ts';
import { EVERY_MOUNT } from '../../../model/mounts/sort-orders.ts';
import { addTombstone, isNamespaceDeleted } from '../../../model/mounts/tombstones.ts';
import { childNames, deletingIds, dropNamespace, namespaceById } from '../../../model/namespaces/registry.ts';
import { findDeparture } from '../../../replication/performance/departures/rows.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import { isInSet, isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import { featureKey } from '../../../storage/ledger/features.ts';

/** More than the built-in mounts of one table. */
const MOUNTS_EXAMINED_MAX = 8;

/** Runs one step of a namespace's deletion. Returns `waits` if a child namespace must be deleted first. */
export async function deletionStep(tx: Tx, deps: MountDeps, id: string): Promise<'again' | 'waits' | 'done'> {
  const entry = await namespaceById(tx, id);
  if (!entry?.isDeleting) return 'done';
  if ((await childNames(tx, entry, { limit: 1 })).length > 0) return 'waits';
  if (await unindexNextGroup(inNamespace(tx, entry))) return 'again';
  const mount = await nextMount(tx, entry);
  if (mount !== undefined) {
    await unmount(inNamespace(tx, undefined), deps, mount);
    return 'again';
  }
  await deleteQuotasOfNamespace(tx, entry);
  dropNamespace(tx, entry);
  await addTombstone(tx, 'namespace', id, { parentId: entry.parentId });
  return 'done';
}

/**
 * The background job that deletes all marked namespaces. On a performance secondary, the deletion of shared mounts arrives by
 * replication, so the job removes only local mounts.
 */
export async function deleteNamespaces(store: Store, deps: MountDeps, signal: Signal): Promise<void> {
  if ((await store.read((tx) => tx.get(featureKey('namespaces')))) === undefined) return;
  if (await store.read(isInSet)) await reviewLocalMounts(store, deps, signal);
  if (await store.read(isSetReadOnly)) return;
  const pace = paceOf(deps.env);
  for (const id of await store.read(deletingIds)) {
    while (!signal.aborted && (await store.transact((tx) => deletionStep(tx, deps, id))) === 'again')
      await pace();
  }
}

/**
 * Returns the next mount to remove, including hidden ones. Built-in mounts come last, because revoking a secret may need a
 * password policy.
 */
async function nextMount(tx: ReadTx, namespace: Namespace): Promise<MountEntry | undefined> {
  const found: MountEntry[] = [];
  for (const table of MOUNT_TABLES) {
    for (const local of [true, false]) {
      for (let after = slotIn(namespace, ''), seen = 0; seen < MOUNTS_EXAMINED_MAX; seen++) {
        const [mount] = await partMountsAfter(tx, { table, local }, EVERY_MOUNT, after, 1);
        if (mount === undefined || !sameNamespace(mount.namespace, namespace)) break;
        if (!SINGLETON_TYPES.has(mount.type)) return mount;
        found.push(mount);
        after = slotOf(mount);
      }
    }
  }
  return found[0];
}

async function reviewLocalMounts(store: Store, deps: MountDeps, signal: Signal): Promise<void> {
  const pace = paceOf(deps.env);
  for (const table of MOUNT_TABLES) {
    for (let after: string | undefined = FIRST_NAMESPACE_SLOT; after !== undefined && !signal.aborted;) {
      const slot: string = after;
      after = await store.transact(async (tx) => {
        const [mount] = await partMountsAfter(tx, { table, local: true }, EVERY_MOUNT, slot, 1);
        if (mount?.namespace) await reviewLocalMount(tx, deps, mount, mount.namespace);
        return mount && slotOf(mount);
      });
      await pace();
    }
  }
}

/**
 * Removes a local mount if its namespace was deleted, or an operator has discarded the mount. The mount is the only copy of its
 * data, so if the namespace is merely absent, filtered out or hidden on this cluster, it is kept and listed as retained.
 */
async function reviewLocalMount(
  tx: Tx,
  deps: MountDeps,
  mount: MountEntry,
  { id }: Namespace,
): Promise<void> {
  const item = retainableOf('local-mount', mount);
  const entry = await namespaceById(tx, id);
  if (entry !== undefined && (await isServed(tx, entry))) {
    await keepIndexed(tx, mount);
    return unlistRetained(tx, item);
  }
  const isDeleted =
    (await isNamespaceDeleted(tx, id)) ||
    (entry === undefined && (await findDeparture(tx, builtinUuid('system', id)))?.isDisabled);
  return isDeleted || (await isDiscarded(tx, item)) ? unmount(tx, deps, mount) : retain(tx, deps.env, item);
}
