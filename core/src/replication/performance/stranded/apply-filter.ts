/**
 * Removes the data of mounts that a paths filter excludes from this cluster's stranded sets, and from its quarantined sets (the
 * old values that a Merkle sync replaced).
 */

import { type Pace, paceOf } from '../../../base/pace.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { ALL_MOUNTS, type MountSet, sameMounts } from '../../../model/mounts/mount-set.ts';
import { MOUNT_TABLES, sharedMountsIn } from '../../../model/mounts/part-search.ts';
import type { ReadTx, Store } from '../../../storage/barrier/store.ts';
import { filterSet } from '../../skeleton/stranded/save.ts';
import {
  listQuarantined,
  listStranded,
  type StrandedSet,
  strandedKindOf,
} from '../../skeleton/stranded/set.ts';
import { awaitsRevocation, findDeparture } from '../departures/rows.ts';
import type { PerformanceDeps } from '../deps.ts';
import { selectionOf } from '../filters/selection.ts';
import { ownFilter, withheldMounts } from '../filters/withheld.ts';

/**
 * Applies `filter` to the stranded sets of performance replication, as soon as the primary has sent it. An allow list is left to
 * `purgeStrandedSets`.
 */
export async function filterStrandedSets(store: Store, filter: MountSet, pace: Pace): Promise<void> {
  // An allow list also omits the mounts that the primary has lost, whose stranded writes must be kept.
  if (filter.kind === 'only' || sameMounts(filter, ALL_MOUNTS)) return;
  for (const set of await store.read(allSets))
    if (strandedKindOf(set) === 'performance' && !sameMounts(set.filter ?? ALL_MOUNTS, filter))
      await filterSet(store, { ...set, filter }, selectionOf(filter).includes, pace);
}

/**
 * Deletes the shared and local entries of the mounts that the paths filter excludes from every set, as part of purging their data
 * from this cluster. Returns whether there were any.
 */
export async function purgeStrandedSets({ barrier, env }: PerformanceDeps): Promise<boolean> {
  const sets = await barrier.read(allSets);
  if (sets.length === 0) return false;
  const pace = paceOf(env);
  // An allow list also leaves out mounts that this cluster no longer knows. Their entries stay.
  const uuids = await barrier.read(async (tx) => [
    ...(await filteredMounts(tx, pace)),
    ...((await ownFilter(tx))?.disabled ?? []),
  ]);
  const parts = MOUNT_TABLES.flatMap((table) => [false, true].map((local) => ({ table, local })));
  const prefixes = new Set(uuids.flatMap((uuid) => parts.map((part) => mountPrefix({ ...part, uuid }))));
  let hadAny = false;
  const includes = (key: string) => {
    const isWithheld = prefixes.has(`${key.split('/', 3).join('/')}/`);
    hadAny ||= isWithheld;
    return !isWithheld;
  };
  for (const set of sets) await filterSet(barrier, set, includes, pace);
  return hadAny;
}

/**
 * Lists the mounts that the paths filter excludes. A mount whose cleanup record (departure) is still undecided is skipped,
 * because the primary may only have lost it. It is purged separately later.
 */
async function filteredMounts(tx: ReadTx, pace: Pace): Promise<readonly string[]> {
  const uuids: string[] = [];
  for (const { uuid } of await sharedMountsIn(tx, await withheldMounts(tx), pace)) {
    const departure = await findDeparture(tx, uuid);
    if (departure === undefined || departure.wasAbsent || !awaitsRevocation(departure)) uuids.push(uuid);
    await pace();
  }
  return uuids;
}

async function allSets(tx: ReadTx): Promise<readonly StrandedSet[]> {
  return [...(await listStranded(tx)), ...(await listQuarantined(tx))];
}
