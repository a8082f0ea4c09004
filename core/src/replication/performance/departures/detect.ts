/**
 * Detects which shared mounts a replicated commit may disable, move or filter out on this secondary. Each becomes a `Departure`,
 * a record that drives the cleanup of its leases and local data. A mount is "held" if this cluster's paths filter lets it have
 * the mount's data. Detection runs before the commit, and writes nothing.
 */

import { assert } from '../../../base/assert.ts';
import { type Bytes, EMPTY } from '../../../base/bytes.ts';
import { namespaceId } from '../../../base/namespace.ts';
import { paceOf } from '../../../base/pace.ts';
import { SHARED_DELETIONS } from '../../../model/mounts/deletions.ts';
import { hasRevision } from '../../../model/mounts/filter-revisions.ts';
import { isHidden } from '../../../model/mounts/hidden.ts';
import { type MountEntry, mountRequestPath, slotOf } from '../../../model/mounts/mount.ts';
import {
  ALL_MOUNTS,
  difference,
  heldMounts,
  includesMount,
  intersection,
  type MountSet,
  mountSet,
} from '../../../model/mounts/mount-set.ts';
import { sharedMountsIn } from '../../../model/mounts/part-search.ts';
import { findFilter, type PathsFilter } from '../../../model/mounts/paths-filter.ts';
import { mountsIn, partOfKey } from '../../../model/mounts/stored-table.ts';
import { SET_KEYRING_KEY, type StoredWrite } from '../../../storage/barrier/barrier.ts';
import { joinKept } from '../../../storage/barrier/kept-keyrings.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps } from '../deps.ts';
import { mountOfKey } from '../filters/selection.ts';
import { loadProgress } from '../rows.ts';
import { awaitsRevocation, type Departure, findDeparture } from './rows.ts';

export type ReplicatedCommit = {
  readonly writes: readonly StoredWrite[];
  /** The mounts that this cluster holds after the commit. */
  readonly held: MountSet;
  readonly filter?: PathsFilter | undefined;
  /** The commit is part of an unfinished sync, so the data is not consistent after it. */
  readonly partial: boolean;
};

type Deps = Pick<PerformanceDeps, 'env' | 'barrier'>;
type Leaving = { readonly mount: MountEntry; readonly stage: 'suspected' | 'moved' };

/** Returns a departure for each mount that `commit` may remove from its path. */
export async function departuresBy(deps: Deps, tx: ReadTx, commit: ReplicatedCommit): Promise<Departure[]> {
  const pace = paceOf(deps.env);
  const found = writtenUnheld(commit);
  // Partial data has no consistent mount table. Its first commit has already marked all mounts as suspected.
  if ((await loadProgress(tx)).partial) return found;
  const held = await heldMounts(tx);
  const suspects = await sharedMountsIn(tx, commit.partial ? held : difference(held, commit.held), pace);
  const leaving: Leaving[] = suspects.map((mount) => ({ mount, stage: 'suspected' }));
  const deletionKeys = new Set(
    commit.writes.flatMap(({ key, value }) => (value && key.startsWith(SHARED_DELETIONS) ? key : [])),
  );
  for (const { mount, stage } of [...leaving, ...(await leavingTable(deps, commit.writes))]) {
    const { table, uuid, namespace } = mount;
    const isDisabled = deletionKeys.has(SHARED_DELETIONS + uuid);
    if (!includesMount(held, uuid)) {
      // An allow list drops a disabled mount before the table does, and a filtered namespace may have local mounts.
      const earlier = isDisabled ? await findDeparture(tx, uuid) : undefined;
      if (isDisabled && (mount.type === 'system' || (earlier && awaitsRevocation(earlier))))
        found.push({ table, uuid, paths: [], stage, isDisabled });
      continue;
    }
    // The leases at the path of a hidden mount are those of the local mount that hides it.
    const paths = (await isHidden(tx, mount)) ? [] : [mountRequestPath(mount)];
    found.push({
      table,
      uuid,
      paths,
      namespaceIds: [namespaceId(namespace)],
      stage,
      ...(isDisabled && { isDisabled }),
    });
    await pace();
  }
  return found;
}

/**
 * Returns the mounts that the paths filter drops although no operator has narrowed it. That happens when a failover or a restore
 * has lost their creation, their move, or a wider filter. An operator's change is recognized by its revision, which this
 * cluster's data does not have yet.
 */
export async function droppedUnintentionally(
  tx: ReadTx,
  { filter, held }: ReplicatedCommit,
): Promise<MountSet> {
  if (
    filter?.revision === undefined ||
    !(filter.undecided || (await hasRevision(tx, filter.id, filter.revision)))
  )
    return mountSet('only', []);
  const allowedMounts = (await findFilter(tx, filter.id))?.mounts ?? ALL_MOUNTS;
  return intersection(allowedMounts, difference(await heldMounts(tx), held));
}

/**
 * Returns departures for mounts that are written but not yet held. Their data must be cleared too, if the filter or the role
 * changes before it is complete.
 */
function writtenUnheld({ writes, held }: ReplicatedCommit): Departure[] {
  const found = new Map<string, Departure>();
  for (const { key } of writes) {
    const uuid = mountOfKey(key);
    if (uuid === undefined || found.has(uuid) || includesMount(held, uuid)) continue;
    const table = key.startsWith('shared/auth/') ? 'auth' : 'mounts';
    found.set(uuid, { table, uuid, paths: [], stage: 'revoked' });
  }
  return [...found.values()];
}

/**
 * Returns the mounts that `writes` remove from the mount tables or move to another path. It compares the stored entries with
 * every version of them in `writes`.
 */
async function leavingTable(deps: Deps, writes: readonly StoredWrite[]): Promise<readonly Leaving[]> {
  const tableWrites = writes.filter(({ key }) => partOfKey(key) !== undefined);
  if (tableWrites.length === 0) return [];
  const pace = paceOf(deps.env);
  const stored = deps.barrier.ledger.begin();
  const keyring =
    writes.findLast(({ key }) => key === SET_KEYRING_KEY)?.value ?? (await stored.get(SET_KEYRING_KEY));
  const open = keyring && deps.barrier.openerOf(joinKept(EMPTY, keyring));
  assert(open !== undefined, 'a performance secondary opens the set keyring');
  // An entry that does not decrypt is damaged, and must not keep its own repair from being committed.
  const mountsAt = async (key: string, value: Bytes | undefined) => {
    await pace();
    const plaintext = value && open(key, value);
    return plaintext === undefined ? [] : mountsIn(key, plaintext);
  };
  const last = new Map(tableWrites.map((write) => [write.key, write]));
  const before = new Map<string, MountEntry>();
  for (const key of last.keys()) {
    for (const mount of await mountsAt(key, await stored.get(key))) before.set(mount.uuid, mount);
  }
  const [staying, moved] = [new Set<string>(), new Set<string>()];
  for (const write of tableWrites) {
    for (const mount of await mountsAt(write.key, write.value)) {
      const { uuid } = mount;
      const previous = before.get(uuid);
      if (previous === undefined || slotOf(previous) !== slotOf(mount)) moved.add(uuid);
      else if (last.get(write.key) === write) staying.add(uuid);
    }
  }
  return [...before.values()]
    .filter(({ uuid }) => moved.has(uuid) || !staying.has(uuid))
    .map((mount) => ({ mount, stage: moved.has(mount.uuid) ? 'moved' : 'suspected' }));
}
