/**
 * Staging: a recovery fills the storage of a mount before the mount enters the table.
 *
 * Invariants
 *   -    The mount's deletion is scheduled before its first entry is written, and only in-memory state on the active node (`STAGED`) delays it.
 *        So after a crash or a failover, any version deletes the partial data.
 *   -    Its entries reach no performance secondary whose paths filter would withhold the mount.
 */

import type { Env } from '../../base/env.ts';
import type { Slot } from '../../base/memory.ts';
import { parseBuiltinUuid } from '../../base/namespace.ts';
import { badRequest } from '../../base/refusal.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { cancelDeletion, scheduleDeletion } from './deletions.ts';
import { type MountEntry, uuidStem } from './mount.ts';
import { withMount, withoutMount } from './mount-set.ts';
import { allFilters, passesByPath, storeFilter } from './paths-filter.ts';

/** UUIDs of the mounts that this node is filling. */
export const STAGED: Slot<Set<string>> = { create: () => new Set() };

/**
 * Schedules the deletion of a mount that is about to be filled, and adds its UUID to each paths filter. A filter that would
 * withhold the mount lists it as `disabled`.
 */
export async function beginStaging(tx: Tx, env: Env, mount: MountEntry): Promise<void> {
  scheduleDeletion(tx, env, mount, true);
  const { uuid } = mount;
  for (const filter of mount.local ? [] : await allFilters(tx)) {
    const passes = passesByPath(filter, mount);
    const mounts = (passes ? withMount : withoutMount)(filter.mounts, uuid);
    await storeFilter(tx, {
      ...filter,
      mounts,
      disabled: passes ? filter.disabled : [...filter.disabled, uuid],
    });
  }
}

/** Ends the staging. The caller adds the mount to the table in the same transaction, and the filters then apply by its path. */
export async function endStaging(tx: Tx, mount: MountEntry): Promise<void> {
  cancelDeletion(tx, mount);
  for (const filter of mount.local ? [] : await allFilters(tx))
    await storeFilter(tx, { ...filter, disabled: filter.disabled.filter((uuid) => uuid !== mount.uuid) });
}

/**
 * Refusal 400 if a paths filter would replicate `mount` to a secondary but withholds one of `origins`, the mounts that its data
 * is copied from.
 */
export async function refuseFilterEscape(
  tx: ReadTx,
  mount: MountEntry,
  origins: readonly MountEntry[],
): Promise<void> {
  for (const filter of mount.local ? [] : await allFilters(tx)) {
    const isWithheld = (origin: MountEntry) =>
      !passesByPath(filter, origin) ||
      filter.disabled.some(
        (uuid) =>
          uuid === origin.uuid ||
          (uuid !== mount.uuid && !parseBuiltinUuid(uuid) && uuidStem(uuid) === uuidStem(origin.uuid)),
      );
    if (passesByPath(filter, mount) && origins.some(isWithheld))
      throw badRequest(
        'a paths filter withholds this data from a performance secondary, and would let it pass under this name: choose a name that the filter withholds too',
      );
  }
}
