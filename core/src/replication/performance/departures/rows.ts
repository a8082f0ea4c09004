/**
 * Stores departures. A departure records that replication has disabled, moved or filtered out a shared mount on this cluster, or
 * may be about to, and how far the cleanup of its leases and local data has progressed.
 */

import type { Pace } from '../../../base/pace.ts';
import type { MountId } from '../../../model/mounts/mount.ts';
import { type MountSet, mountSet } from '../../../model/mounts/mount-set.ts';
import type { MountOwner } from '../../../model/tokens/owner.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

export const DEPARTURES_PREFIX = 'local/core/mount-departures/';

/**
 * The stages of the cleanup:
 *   suspected  revoke the leases if the mount turns out to be disabled, filtered or moved; a mount that is only missing stays in this stage
 *   moved      revoke the leases in any case
 *   revoked    the leases are revoked; delete the data when no revocation needs it
 *   deleting   part of the local data is deleted, so the rest must be deleted too
 */
export type DepartureStage = 'suspected' | 'moved' | 'revoked' | 'deleting';

export type Departure = Pick<MountId, 'table' | 'uuid'> & {
  /** The request paths at which this cluster has served it. */
  readonly paths: readonly string[];
  /** The namespaces of those paths. Absent in the rows of 0.2.0. */
  readonly namespaceIds?: readonly string[] | undefined;
  readonly stage: DepartureStage;
  /** The stream has delivered the deletion of its data. A primary of 0.2.0 writes no tombstone. */
  readonly isDisabled?: true;
  /**
   * The mount was missing from the mount table. If it reappears there before the paths filter includes it again, its data is not
   * deleted.
   */
  readonly wasAbsent?: true;
  /** The paths filter dropped the mount although no operator changed the filter, as after a failover that lost writes. */
  readonly isUnordered?: true;
  /** A purge of its shared data was requested while leases still needed the local data. */
  readonly isPurged?: true;
};

export function awaitsRevocation({ stage }: Departure): boolean {
  return stage === 'suspected' || stage === 'moved';
}

/** Returns the identity under which the mount's leases and tokens are recorded. */
export function ownerOf({ uuid, namespaceIds }: Departure): MountOwner {
  return { kind: 'mount', uuid, namespaceIds };
}

export function sharedId({ table, uuid }: Departure): MountId {
  return { table, uuid, local: false };
}

export function findDeparture(tx: ReadTx, uuid: string): Promise<Departure | undefined> {
  return getJson<Departure>(tx, DEPARTURES_PREFIX + uuid);
}

/** Returns the mounts that the paths filter dropped without an operator having changed it. */
export async function unintendedDepartures(tx: ReadTx, pace: Pace): Promise<MountSet> {
  const uuids: string[] = [];
  for (const uuid of await tx.list(DEPARTURES_PREFIX)) {
    if ((await findDeparture(tx, uuid))?.isUnordered) uuids.push(uuid);
    await pace();
  }
  return mountSet('only', uuids);
}

export function storeDeparture(tx: Tx, departure: Departure): void {
  putJson(tx, DEPARTURES_PREFIX + departure.uuid, departure);
}

export function deleteDeparture(tx: Tx, { uuid }: Departure): void {
  tx.delete(DEPARTURES_PREFIX + uuid);
}

/** Adds a departure, and keeps the unfinished work of an earlier departure of the same mount. */
export async function addDeparture(tx: Tx, added: Departure): Promise<void> {
  const earlier = await findDeparture(tx, added.uuid);
  if (earlier === undefined || (awaitsRevocation(added) && !awaitsRevocation(earlier))) {
    storeDeparture(tx, added);
  } else if (awaitsRevocation(added)) {
    const paths = [...new Set([...earlier.paths, ...added.paths])];
    const namespaceIds = earlier.namespaceIds && [
      ...new Set([...earlier.namespaceIds, ...(added.namespaceIds ?? [])]),
    ];
    storeDeparture(tx, {
      ...earlier,
      ...added,
      paths,
      namespaceIds,
      stage: earlier.stage === 'moved' ? 'moved' : added.stage,
    });
  }
}
