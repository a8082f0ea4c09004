/**
 * Handles requests that delete or revoke an item which a failover or a restore has lost. They succeed, because an unattended
 * client retries a refusal forever. Invariants:
 * - An item that cannot have been lost is refused as Vault does. That includes a malformed identifier, and one that is in use
 *   elsewhere.
 * - Such a success has a warning, because a typo looks the same.
 */

import { paceOf } from '../base/pace.ts';
import type { Refusal } from '../base/refusal.ts';
import type { Context } from '../model/logical/context.ts';
import { nothingEndedWarning } from '../model/logical/ended.ts';
import { type Response, warned } from '../model/logical/request.ts';
import type { MountEntry } from '../model/mounts/mount.ts';
import { eachMount, eachMountInCluster } from '../model/mounts/walk.ts';
import { inNamespace } from '../storage/barrier/namespace-view.ts';
import type { ReadTx, Store } from '../storage/barrier/store.ts';
import { featureKey } from '../storage/ledger/features.ts';
import { restoreMayHaveLost, type StorageArea } from './dr/restore-losses.ts';
import { hasFailedOver, lastRestoreTime } from './dr/restores.ts';
import { loadEpochs } from './performance/rows.ts';

type Cluster = Pick<Context, 'epochs'> & { readonly tx: ReadTx };
type Deletion = Cluster & Pick<Context, 'mount'>;

/**
 * Whether clients may hold items of `area` that this cluster has no trace of. A migrated cluster lacks the writes after the
 * source's snapshot.
 */
export async function mayLackWrites(cluster: Cluster, area: StorageArea): Promise<boolean> {
  if (await mayHaveLost(cluster, area)) return true;
  return (await inNamespace(cluster.tx, undefined).get(featureKey('local-imported-tokens'))) !== undefined;
}

/** Responds to the deletion of an unknown item: with a warning if the item may have been lost, and otherwise with `refusal`. */
export async function deleteUnknownItem(call: Deletion, kind: string, refusal: Refusal): Promise<Response> {
  if (await mayLackWrites(call, call.mount)) return warned([lostWarning(kind)]);
  throw refusal;
}

export function lostWarning(kind: string): string {
  return `${nothingEndedWarning(kind)} The request is accepted because a failover, restore or migration may have lost the ${kind}.`;
}

/**
 * Yields the other mounts of the same type, in which the item may exist instead. Those of the request's namespace come first.
 * Only a root token gets those of other namespaces, because a refusal reveals that an item exists there.
 */
export async function* siblingMounts({
  tx,
  env,
  mount,
  caller,
}: Pick<Context, 'env' | 'mount' | 'caller' | 'tx'>): AsyncGenerator<MountEntry> {
  const store: Pick<Store, 'read'> = { read: (work) => work(tx) };
  const ofType = { order: 'type', value: mount.type } as const;
  const isRoot = caller?.acl.root === true && caller.token.namespace === undefined;
  const seen = new Set([mount.uuid]);
  for (const walk of isRoot ? [eachMount, eachMountInCluster] : [eachMount]) {
    for await (const other of walk(store, paceOf(env), mount.table, ofType)) {
      if (!seen.has(other.uuid)) yield other;
      seen.add(other.uuid);
    }
  }
}

/** Whether stranded sets may exist. That includes after a switchover, because the former primary may keep the set of a restore. */
export async function mayHaveStrandedSets({ tx, epochs }: Cluster): Promise<boolean> {
  const root = inNamespace(tx, undefined);
  return epochs().length > 1 || (await lastRestoreTime(root)) > 0 || (await loadEpochs(root)).length > 1;
}

async function mayHaveLost({ tx, epochs }: Cluster, area: StorageArea): Promise<boolean> {
  const root = inNamespace(tx, undefined);
  if ((await loadEpochs(root)).slice(1).some(({ isLossless }) => !isLossless)) return true;
  return (await hasFailedOver(root, epochs())) || restoreMayHaveLost(root, area);
}
