/**
 * Durability: how many secondaries hold a write on disk before it is acknowledged. `local` is none, `remote:k` is k.
 *
 *   shared/core/synchronous/<999 - k>/<path>   an index (empty values) of the mounts with `remote:k`, highest k first
 *   local/core/synchronous/…                    the same for the local mounts of a cluster in a performance replication set
 *
 * The durability of a shared mount counts the DR secondaries of the performance primary, and means nothing on other clusters. A
 * mount with `remote:k` is called synchronous. `tx.isOutsideSet` means that the cluster has never used performance replication,
 * and `isSetReadOnly` that it is a performance secondary.
 */

import { EMPTY } from '../../base/bytes.ts';
import { SECONDARIES_MAX } from '../../base/limits.ts';
import { badRequest } from '../../base/refusal.ts';
import { eachKey } from '../../storage/barrier/listing.ts';
import { isInSet, isSetReadOnly } from '../../storage/barrier/set-keys.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { type MountEntry, mountRequestPath } from './mount.ts';
import { heldMounts, includesMount } from './mount-set.ts';
import { partMountCovering } from './part-search.ts';

export type SynchronousMount = { readonly path: string; readonly secondaries: number };

export const DURABILITY_FORMS: string = `"local" or "remote:k", where k counts secondaries from 1 to ${SECONDARIES_MAX}`;

const SHARED_INDEX = 'shared/core/synchronous/';
const LOCAL_INDEX = 'local/core/synchronous/';
const PAGE_KEYS = 1000;
const RANK_MAX = 999;

/** The number of secondaries that `text` requires; undefined if it is not a valid durability. */
export function parseDurability(text: string): number | undefined {
  const plain = text.trim().toLowerCase();
  if (plain === 'local') return 0;
  const secondaries = Number(/^remote\s*:\s*(\d+)$/.exec(plain)?.[1]);
  return secondaries >= 1 && secondaries <= SECONDARIES_MAX ? secondaries : undefined;
}

export function durabilityText(secondaries: number): string {
  return secondaries === 0 ? 'local' : `remote:${secondaries}`;
}

/** Parses a mount's durability. Undefined means the server's default. Refusal 400 for an invalid value. */
export function mountDurability(text: string): number | undefined {
  if (['', 'system'].includes(text.trim().toLowerCase())) return undefined;
  const secondaries = parseDurability(text);
  if (secondaries === undefined) throw badRequest(`durability must be "system", ${DURABILITY_FORMS}`);
  return secondaries;
}

/** The secondaries that writes to `mount` wait for here; undefined means the server's default. */
export function durabilityOf(mount: MountEntry, isPerformanceSecondary: boolean): number | undefined {
  return isPerformanceSecondary && !mount.local ? undefined : mount.config.durability;
}

/** Keeps the index in step with a change of the mount table. */
export async function indexDurability(
  tx: Tx,
  before: MountEntry | undefined,
  after?: MountEntry,
): Promise<void> {
  if (!before?.config.durability && !after?.config.durability) return;
  const index = (before ?? after)?.local && (await isInSet(tx)) ? LOCAL_INDEX : SHARED_INDEX;
  if (before?.config.durability) tx.delete(index + keyOf(before, before.config.durability));
  if (after?.config.durability) tx.put(index + keyOf(after, after.config.durability), EMPTY);
}

/**
 * Restores the index entry of a local mount. Local mounts in two namespaces of the same name share that entry, and disabling
 * either deletes it.
 */
export async function keepIndexed(tx: Tx, local: MountEntry): Promise<void> {
  const key = local.config.durability && LOCAL_INDEX + keyOf(local, local.config.durability);
  if (key && (await tx.get(key)) === undefined) tx.put(key, EMPTY);
}

/**
 * Moves the index entries of local mounts from the shared index to the local one. A performance primary may have such entries
 * from before it joined a replication set.
 */
export async function localizeDurabilityIndex(tx: Tx): Promise<void> {
  for await (const key of eachKey(tx, SHARED_INDEX, PAGE_KEYS)) {
    const { path } = mountOfKey(SHARED_INDEX, key);
    if ((await partMountCovering(tx, false, path)) !== undefined) continue;
    tx.delete(key);
    tx.put(LOCAL_INDEX + key.slice(SHARED_INDEX.length), EMPTY);
  }
}

/** Returns up to `limit` mounts whose writes wait for secondaries on this cluster, highest durability first. */
export async function synchronousMounts(tx: ReadTx, limit: number): Promise<readonly SynchronousMount[]> {
  if (tx.isOutsideSet) return indexed(tx, SHARED_INDEX, limit);
  const found = await indexed(tx, LOCAL_INDEX, limit);
  if (await isSetReadOnly(tx)) return found;
  const held = await heldMounts(tx);
  for (const one of await indexed(tx, SHARED_INDEX, limit + held.uuids.length)) {
    if (includesMount(held, (await partMountCovering(tx, false, one.path))?.uuid ?? '')) found.push(one);
  }
  return found.sort((a, b) => b.secondaries - a.secondaries).slice(0, limit);
}

/** The highest durability of the mounts below `folder` (with its slash); undefined if none is synchronous. */
export async function durabilityBelow(tx: ReadTx, folder: string): Promise<number | undefined> {
  const [most] = await synchronousMounts(tx, 1);
  const indexes = (await isSetReadOnly(tx)) ? [LOCAL_INDEX] : [SHARED_INDEX, LOCAL_INDEX];
  for (let secondaries = most?.secondaries ?? 0; secondaries > 0; secondaries--) {
    for (const index of indexes) {
      if ((await tx.scan(index + rankOf(secondaries) + folder, 1)).length > 0) return secondaries;
    }
  }
  return undefined;
}

async function indexed(tx: ReadTx, index: string, limit: number): Promise<SynchronousMount[]> {
  return (await tx.scan(index, limit)).map((key) => mountOfKey(index, key));
}

function mountOfKey(index: string, key: string): SynchronousMount {
  const [rank, ...path] = key.slice(index.length).split('/');
  return { path: `${path.join('/')}/`, secondaries: RANK_MAX - Number(rank) };
}

function rankOf(secondaries: number): string {
  return `${RANK_MAX - secondaries}/`;
}

function keyOf(mount: MountEntry, secondaries: number): string {
  return rankOf(secondaries) + mountRequestPath(mount).slice(0, -1);
}
