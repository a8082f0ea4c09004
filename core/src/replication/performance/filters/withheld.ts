/**
 * Determines which mounts this secondary's paths filter excludes. Its DR secondaries have the same entries, so they get the same
 * result.
 */
import type { FilterPurge } from '@holdfast/api/performance-status';
import {
  complement,
  heldMounts,
  includesMount,
  type MountSet,
  mountSet,
  union,
} from '../../../model/mounts/mount-set.ts';
import { findFilter, type PathsFilter } from '../../../model/mounts/paths-filter.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { purgeState } from '../../sync/purge.ts';
import { DEPARTURES_PREFIX, findDeparture } from '../departures/rows.ts';
import { loadAppliedFilter, loadRole } from '../rows.ts';

const DEPARTURES_READ_MAX = 1000;

/**
 * Returns this secondary's own filter, or undefined on any other cluster. Without a stored filter from the primary, the one in
 * the shared data applies.
 */
export async function ownFilter(tx: ReadTx): Promise<PathsFilter | undefined> {
  const role = await loadRole(tx);
  if (role.mode !== 'secondary') return undefined;
  const link = role.link ?? role.forgotten;
  return (await loadAppliedFilter(tx)) ?? (link && findFilter(tx, link.secondaryId));
}

/**
 * Returns the excluded mounts. A mount whose data this cluster still receives is never among them, so an outdated filter removes
 * nothing that is in use.
 */
export async function withheldMounts(tx: ReadTx): Promise<MountSet> {
  const filter = await ownFilter(tx);
  return filter ? complement(union(filter.mounts, await heldMounts(tx))) : mountSet('only', []);
}

/**
 * Returns the progress of removing the data of filtered mounts from the storage and the WAL, or undefined if no filter has
 * removed a mount. It is pending while the cleanup record (departure) of such a mount has not requested the purge.
 */
export async function filterPurge(tx: ReadTx): Promise<FilterPurge | undefined> {
  const withheld = await withheldMounts(tx);
  for (const key of await tx.scan(DEPARTURES_PREFIX, DEPARTURES_READ_MAX)) {
    const uuid = key.slice(DEPARTURES_PREFIX.length);
    if (includesMount(withheld, uuid) && !(await findDeparture(tx, uuid))?.isPurged) return 'pending';
  }
  return purgeState(tx);
}
