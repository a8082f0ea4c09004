/**
 * A plugin needs the shared data of a disabled mount to revoke its leases. So the primary keeps that data until every secondary
 * has released the mount, by reporting in its heartbeats that it has no leases of it left.
 */
import { needsStorage } from '../../../model/leases/owned.ts';
import { removedPluginEngines, removedPluginMount } from '../../../model/mounts/deletions.ts';
import { mountPrefix, mountRequestPath } from '../../../model/mounts/mount.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps } from '../deps.ts';
import { SECONDARIES } from '../rows.ts';
import { awaitsRevocation, findDeparture } from './rows.ts';
import { isRevoking } from './steps.ts';

/** The most mounts in one ping. The others follow once these are deleted. */
const MOUNTS_MAX = 100;

/**
 * On a secondary, returns the UUIDs of the disabled plugin mounts that have no lease left here. A departure is the stored record
 * of this cluster's cleanup of such a mount.
 */
export async function releasedMounts({ barrier }: PerformanceDeps): Promise<readonly string[]> {
  if (!barrier.ledger.features().includes('plugins')) return [];
  return barrier.read(async (tx) => {
    const uuids: string[] = [];
    for (const mount of await removedPluginEngines(tx, MOUNTS_MAX)) {
      const departure = await findDeparture(tx, mount.uuid);
      if (departure && (awaitsRevocation(departure) || (await isRevoking(tx, departure)))) continue;
      // A former primary has no departure for a mount that it disabled itself.
      if (!(await needsStorage(tx, mountPrefix(mount), mountRequestPath(mount)))) uuids.push(mount.uuid);
    }
    return uuids;
  });
}

/** On the primary: whether a secondary has yet to release the mount. `releasedBy` returns the last report of a secondary. */
export async function awaitsRelease(
  tx: ReadTx,
  uuid: string,
  releasedBy: (id: string) => readonly string[] | undefined,
): Promise<boolean> {
  if ((await removedPluginMount(tx, { table: 'mounts', local: false, uuid }))?.table !== 'mounts')
    return false;
  return (await SECONDARIES.list(tx)).some(
    ({ id, usedBy }) => usedBy !== undefined && !releasedBy(id)?.includes(uuid),
  );
}
