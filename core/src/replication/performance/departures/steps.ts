/**
 * The cleanup of one departure (a shared mount that replication has disabled, moved or filtered out): revoking its leases and
 * deleting its data, in steps that each fit in a transaction. A mount is *held* if this cluster has its data. It is *absent* if a
 * failover or restore lost it, so that it may return: its local data is then retained, and its tokens are only suspended. A
 * *purge* also removes deleted data from the WAL.
 */

import type { Env } from '../../../base/env.ts';
import { REVOCATION_LEASES_INLINE_MAX } from '../../../base/limits.ts';
import { namespaceId, parseBuiltinUuid } from '../../../base/namespace.ts';
import { needsStorage, ownsAnyBelow } from '../../../model/leases/owned.ts';
import { type MountEntry, mountPrefix, mountRequestPath, slotIn } from '../../../model/mounts/mount.ts';
import { heldMounts, includesMount } from '../../../model/mounts/mount-set.ts';
import { MOUNT_TABLES, partMountBy, partMountOverlapping } from '../../../model/mounts/part-search.ts';
import { retain, unlistRetained, unlistRetainedIn } from '../../../model/mounts/retained.ts';
import { tenantKey } from '../../../model/tokens/keys.ts';
import { revokedPrefixes } from '../../../model/tokens/revoked-prefixes.ts';
import { endSuspension, suspendTokens } from '../../../model/tokens/suspension.ts';
import { putJson } from '../../../storage/barrier/json-entry.ts';
import { isSetReadOnly } from '../../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import { requestPurge } from '../../sync/purge.ts';
import type { PerformanceHooks } from '../deps.ts';
import { departureOutcomeOf, isFiltered } from './outcome.ts';
import {
  awaitsRevocation,
  type Departure,
  deleteDeparture,
  ownerOf,
  sharedId,
  storeDeparture,
} from './rows.ts';

/**
 * `next`: the transaction has capacity for the next departure. `full`: it does not. `again`: it does not, and this departure is
 * unfinished.
 */
export type StepResult = 'next' | 'full' | 'again';

export type StepDeps = { readonly env: Env; readonly hooks: PerformanceHooks; readonly isVerified: boolean };

const DELETED_KEYS_MAX = 500;

/**
 * Revokes the mount's leases and tokens, as a disable or a remount does on the primary. Nothing is revoked if the mount is
 * unchanged, or is only absent.
 */
export async function revokeStep(tx: Tx, deps: StepDeps, departure: Departure): Promise<StepResult> {
  if (!awaitsRevocation(departure)) return 'next';
  const { hooks } = deps;
  const { paths, stage, uuid, namespaceIds = [] } = departure;
  const outcome = await departureOutcomeOf(tx, departure, deps.isVerified);
  if (outcome.kind === 'absent' || outcome.kind === 'undecided') {
    if (departure.table === 'auth')
      for (const path of paths) await suspendTokens(tx, path, ownerOf(departure));
    if (outcome.kind === 'undecided' || (await retainData(tx, deps, departure))) return 'next';
  }
  const mount = outcome.kind === 'held' ? outcome.mount : undefined;
  const stays =
    mount &&
    stage === 'suspected' &&
    paths.every((path) => path === mountRequestPath(mount)) &&
    namespaceIds.every((id) => id === namespaceId(mount.namespace));
  const owner = ownerOf(departure);
  const leasesMax = Math.ceil(REVOCATION_LEASES_INLINE_MAX / paths.length);
  let result: StepResult = 'next';
  for (const path of paths) {
    await endSuspension(tx, path, owner);
    if (!stays && (await hooks.revokePrefix(tx, path, owner, leasesMax, mount))) result = 'full';
  }
  if (mount?.namespace && !stays && (await isRevoking(tx, departure)))
    putJson(tx, tenantKey(uuid), mount.namespace);
  await unlistRetained(tx, { kind: 'mount-data', uuid });
  if (mount === undefined) {
    await unlistRetainedIn(tx, uuid);
    storeDeparture(tx, { ...departure, stage: 'revoked' });
    tx.afterCommit(() => hooks.mountRemoved(sharedId(departure)));
  } else {
    deleteDeparture(tx, departure);
  }
  return result;
}

/** Retains the mount's local data. Returns false if it has none on this cluster. */
async function retainData(tx: Tx, { env, hooks }: StepDeps, departure: Departure): Promise<boolean> {
  const { uuid, paths, namespaceIds } = departure;
  let hasData = false;
  // Shared entries remain when a secondary was promoted by force during a Merkle sync.
  for (const local of [true, false])
    hasData ||= (await tx.scan(mountPrefix({ ...departure, local }), 1)).length > 0;
  for (const path of paths) hasData ||= (await ownsAnyBelow(tx, ownerOf(departure), path)) !== false;
  if (!hasData) return false;
  await retain(tx, env, {
    kind: 'mount-data',
    uuid,
    path: paths.at(-1) ?? '',
    namespaceId: namespaceIds?.at(-1) ?? '',
  });
  if (departure.wasAbsent) return true;
  await unlistRetainedIn(tx, uuid);
  storeDeparture(tx, { ...departure, wasAbsent: true });
  tx.afterCommit(() => hooks.mountRemoved(sharedId(departure)));
  return true;
}

/** Deletes the local data. If a filter removed the mount and its shared data is gone too, both are purged from the WAL. */
export async function clearStep(tx: Tx, ledger: Reading, departure: Departure): Promise<StepResult> {
  if (awaitsRevocation(departure)) {
    if (departure.wasAbsent) await purgeShared(tx, ledger, departure);
    return 'next';
  }
  if (await heldMount(tx, departure)) {
    deleteDeparture(tx, departure);
    return 'next';
  }
  if ((await isRevoking(tx, departure)) || (await awaitsLocalMounts(tx, departure))) {
    await purgeShared(tx, ledger, departure);
    return 'next';
  }
  if ((await deleteLocalStep(tx, departure)) === 'again') return 'again';
  const shared = await tx.scan(mountPrefix(sharedId(departure)), DELETED_KEYS_MAX);
  if (shared.length === 0) {
    tx.delete(tenantKey(departure.uuid));
    deleteDeparture(tx, departure);
    if (await isFiltered(tx, departure)) requestPurge(tx, ledger.head().index);
    return 'next';
  }
  // A secondary cannot delete shared entries. The primary's changes or a Merkle sync will do so.
  if (await isSetReadOnly(tx)) return 'next';
  for (const key of shared) tx.delete(key);
  return 'again';
}

/** Requests the WAL purge of a filtered mount's shared data early, because a lease revocation may keep failing forever. */
async function purgeShared(tx: Tx, ledger: Reading, departure: Departure): Promise<void> {
  if (departure.isPurged || includesMount(await heldMounts(tx), departure.uuid)) return;
  if ((await tx.scan(mountPrefix(sharedId(departure)), 1)).length > 0) return;
  if (await isFiltered(tx, departure)) requestPurge(tx, ledger.head().index);
  storeDeparture(tx, { ...departure, isPurged: true });
}

/** Deletes one batch of the mount's local data. */
export async function deleteLocalStep(tx: Tx, departure: Departure): Promise<StepResult> {
  const keys = await tx.scan(mountPrefix({ ...departure, local: true }), DELETED_KEYS_MAX);
  for (const key of keys) tx.delete(key);
  const stage = keys.length > 0 ? 'deleting' : 'revoked';
  if (stage !== departure.stage) storeDeparture(tx, { ...departure, stage });
  return keys.length > 0 ? 'again' : 'next';
}

/** Whether revocations are still pending. An irrevocable lease keeps the local data, until an operator removes it by force. */
export async function isRevoking(tx: ReadTx, departure: Departure): Promise<boolean> {
  if ((await revokedPrefixes(tx)).some(({ prefix }) => departure.paths.includes(prefix))) return true;
  for (const path of departure.paths) {
    if (await needsStorage(tx, mountPrefix(sharedId(departure)), path)) return true;
  }
  return false;
}

async function heldMount(tx: ReadTx, departure: Departure): Promise<MountEntry | undefined> {
  const { uuid } = departure;
  return includesMount(await heldMounts(tx), uuid)
    ? partMountBy(tx, sharedId(departure), 'uuid', uuid)
    : undefined;
}

/**
 * Whether this is a built-in mount of a namespace that still has local mounts. It holds their aliases and quotas, and its
 * departure may be the only record that the namespace was deleted.
 */
async function awaitsLocalMounts(tx: ReadTx, { uuid }: Departure): Promise<boolean> {
  const builtin = parseBuiltinUuid(uuid);
  if (builtin === undefined) return false;
  for (const table of MOUNT_TABLES) {
    if (await partMountOverlapping(tx, { table, local: true }, slotIn(builtin, ''))) return true;
  }
  return false;
}
