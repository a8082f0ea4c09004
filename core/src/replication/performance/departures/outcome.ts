/**
 * Determines what became of a shared mount that replication may have removed from this cluster (a departure). Its local data is
 * deleted only after a disable, a paths filter or an operator's command, never because a failover lost the mount. `heldMounts`
 * are those whose data this cluster has. A departure `isUnordered` if the paths filter dropped the mount without an operator's
 * change, and `wasAbsent` if the mount was once missing from the mount table.
 */

import { parseBuiltinUuid } from '../../../base/namespace.ts';
import { isHidden } from '../../../model/mounts/hidden.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import { heldMounts, includesMount } from '../../../model/mounts/mount-set.ts';
import { partMountBy } from '../../../model/mounts/part-search.ts';
import { isDiscarded } from '../../../model/mounts/retained.ts';
import { hasTombstone, isNamespaceDeleted } from '../../../model/mounts/tombstones.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { ownFilter } from '../filters/withheld.ts';
import { type Departure, sharedId } from './rows.ts';

/**
 * `held`: the mount is still here. `ended`: it was disabled, filtered out or discarded. `absent`: it is missing and may return.
 * `undecided`: that is not known until the Merkle roots have matched.
 */
export type DepartureOutcome =
  { readonly kind: 'held'; readonly mount: MountEntry } | { readonly kind: 'ended' | 'absent' | 'undecided' };

/**
 * Returns the outcome of a departure. `isVerified` means that the Merkle roots have matched since the paths filter was last
 * narrowed.
 */
export async function departureOutcomeOf(
  tx: ReadTx,
  departure: Departure,
  isVerified: boolean,
): Promise<DepartureOutcome> {
  const { uuid, wasAbsent } = departure;
  const mount = await partMountBy(tx, sharedId(departure), 'uuid', uuid);
  const held = await heldMounts(tx);
  if (mount && includesMount(held, uuid) && !(wasAbsent && (await isHidden(tx, mount))))
    return { kind: 'held', mount };
  if (await isDiscarded(tx, { kind: 'mount-data', uuid })) return { kind: 'ended' };
  if (mount === undefined) return { kind: (await isDeleted(tx, departure)) ? 'ended' : 'absent' };
  if (wasAbsent) return { kind: 'absent' };
  if (departure.isUnordered) return { kind: isVerified ? 'absent' : 'undecided' };
  // An allow list also omits the mounts that the primary has lost, and it arrives before the mount table that would show the
  // loss. So wait for the Merkle roots to match.
  return { kind: held.kind === 'except' || isVerified ? 'ended' : 'undecided' };
}

/** Whether a filter has removed the mount. An allow list also drops each disabled mount, which does not justify a purge. */
export async function isFiltered(tx: ReadTx, departure: Departure): Promise<boolean> {
  const { uuid } = departure;
  if (includesMount(await heldMounts(tx), uuid)) return false;
  const filter = await ownFilter(tx);
  if (filter?.mode !== 'allow' || filter.disabled.includes(uuid)) return true;
  return (
    (await partMountBy(tx, sharedId(departure), 'uuid', uuid)) !== undefined ||
    !(await isDeleted(tx, departure))
  );
}

async function isDeleted(tx: ReadTx, { uuid, isDisabled }: Departure): Promise<boolean> {
  const builtin = parseBuiltinUuid(uuid);
  return isDisabled ?? (builtin ? isNamespaceDeleted(tx, builtin.id) : hasTombstone(tx, 'mount', uuid));
}
