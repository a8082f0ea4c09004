/**
 * Snapshots in a performance replication set. The role is part of the data, so that DR secondaries have it, and therefore part of
 * every snapshot. A restore must not bring it back:
 *
 *   on the same cluster  the present role, secondaries, epochs, filters and keys of the set replace those of the snapshot
 *   on another server    the copy becomes a secondary without a primary, until an operator promotes or connects it
 */

import type { Bytes } from '../../base/bytes.ts';
import { uuid } from '../../base/ids.ts';
import { paceOf } from '../../base/pace.ts';
import { badRequest } from '../../base/refusal.ts';
import { localizeDurabilityIndex } from '../../model/mounts/durability.ts';
import { REVISIONS_PREFIX } from '../../model/mounts/filter-revisions.ts';
import { beginMigration, layoutOf } from '../../model/mounts/layout.ts';
import { mountPrefix } from '../../model/mounts/mount.ts';
import { difference, heldMounts, type MountSet, storeHeldMounts } from '../../model/mounts/mount-set.ts';
import { FILTERS_PREFIX } from '../../model/mounts/paths-filter.ts';
import { resolveRestoredFilters } from '../../model/mounts/restored-filters.ts';
import { type BarrierControl, SET_KEYRING_KEY } from '../../storage/barrier/barrier.ts';
import { isInSet, isSetReadOnly, READ_ONLY_KEY } from '../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { FEATURES_PREFIX } from '../../storage/ledger/features.ts';
import type { RestoreHooks } from '../dr/protection.ts';
import { deleteAll } from '../skeleton/rows.ts';
import { PURGE_KEY } from '../sync/purge.ts';
import { departuresBy } from './departures/detect.ts';
import { addDeparture } from './departures/rows.ts';
import type { PerformanceDeps } from './deps.ts';
import { GAP_KEY } from './filters/gap.ts';
import { withheldMounts } from './filters/withheld.ts';
import {
  breakTimeline,
  EPOCHS_KEY,
  FORMER_SECONDARIES_PREFIX,
  loadProgress,
  loadRole,
  ROWS_PREFIX,
  SECONDARIES_PREFIX,
  storeProgress,
  storeRole,
} from './rows.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

const ROWS_PER_PAGE = 500;

/** Returns the hooks that check a snapshot before a restore, and keep this cluster's membership across it. */
export function restoreHooks(deps: PerformanceDeps): RestoreHooks {
  const { barrier, versionGate } = deps;
  return {
    async check(restored, force) {
      for (const feature of restored.ledger.features())
        await barrier.read((tx) => versionGate.check(tx, feature));
      if (await barrier.read(isSetReadOnly)) {
        if ((await restored.read(layoutOf)) !== 'split') throw badRequest(PERFORMANCE_TEXT.snapshotBeforeSet);
      } else if (!force && (await restored.read(loadProgress)).partial) {
        throw badRequest(PERFORMANCE_TEXT.partialSnapshot);
      }
    },
    async preserve(restored) {
      if ((await barrier.read(isInSet)) || (await restored.read(isInSet)))
        await preserveMembership(deps, restored);
    },
  };
}

/**
 * If this cluster duplicates another member of the replication set, makes it a secondary without a primary, under a new member
 * ID. It runs before the role starts.
 */
export async function detachCopy({ barrier, env, dr }: PerformanceDeps): Promise<void> {
  await barrier.transact(async (tx) => {
    if (!(await dr.takeCopyNote(tx))) return;
    const row = await loadRole(tx);
    if (row.mode !== 'primary' && row.mode !== 'secondary') return;
    barrier.followSet(tx);
    await breakTimeline(tx);
    for (const prefix of [SECONDARIES_PREFIX, FORMER_SECONDARIES_PREFIX]) await deleteAll(tx, prefix);
    storeRole(tx, {
      mode: 'secondary',
      setId: row.setId,
      memberId: uuid(env.entropy),
      link: undefined,
      isCopy: true,
    });
    tx.afterCommit(() =>
      env.log.named('replication').write('warn', PERFORMANCE_TEXT.copy, { was: row.mode }),
    );
  });
}

/**
 * Copies this cluster's current role, secondaries, epochs, paths filters and shared keyring into the restored data. The gap
 * entry, which records that filters may have been lost, is kept too.
 */
async function preserveMembership(
  { barrier: present, env }: PerformanceDeps,
  restored: BarrierControl,
): Promise<void> {
  const { setKeyring, role, progress, epochs, gap, purge, rows } = await present.read(async (tx) => ({
    setKeyring: await tx.get(SET_KEYRING_KEY),
    role: await loadRole(tx),
    progress: await loadProgress(tx),
    epochs: await tx.get(EPOCHS_KEY),
    gap: await tx.get(GAP_KEY),
    purge: await tx.get(PURGE_KEY),
    rows: await rowsBelow(tx, [ROWS_PREFIX, FILTERS_PREFIX, REVISIONS_PREFIX, FEATURES_PREFIX]),
  }));
  await restored.transact(async (tx) => {
    tx.delete(READ_ONLY_KEY);
    // Batch tokens, and the entries on secondaries, may be under keys that are newer than the snapshot.
    if (setKeyring !== undefined) await restored.mergeSetKeyring(tx, setKeyring);
  });
  await restored.transact(async (tx) => {
    const { partial, completeAt } = await loadProgress(tx);
    // The snapshot may be older than `primary/enable`.
    await localizeDurabilityIndex(tx);
    await beginMigration(tx);
    for (const prefix of [ROWS_PREFIX, FILTERS_PREFIX, REVISIONS_PREFIX]) await deleteAll(tx, prefix);
    for (const [key, value] of rows) tx.put(key, value);
    await resolveRestoredFilters(tx, present, paceOf(env), env.clock.now());
    if (purge !== undefined) tx.put(PURGE_KEY, purge);
    if (gap !== undefined) tx.put(GAP_KEY, gap);
    if (epochs !== undefined) tx.put(EPOCHS_KEY, epochs);
    // Clear the position, so that the secondary runs a Merkle sync. Replaying the WAL would temporarily bring back key shares
    // that were replaced.
    if (role.mode === 'secondary')
      storeProgress(tx, { ...progress, position: undefined, lastShared: 0, partial, completeAt });
  });
  if (role.mode !== 'secondary') return;
  await removeWithheld({ barrier: restored, env }, await present.read(withheldMounts));
  await restored.transact(async (tx) => restored.followSet(tx));
}

/**
 * Deletes the restored data of the mounts that the paths filter now excludes, because the snapshot may be older than the filter.
 * A stored departure (cleanup record) for each mount later revokes its leases and purges it from the WAL.
 */
async function removeWithheld(
  deps: Pick<PerformanceDeps, 'barrier' | 'env'>,
  withheld: MountSet,
): Promise<void> {
  const { barrier } = deps;
  const held = difference(await barrier.read(heldMounts), withheld);
  for (const departure of await barrier.read((tx) =>
    departuresBy(deps, tx, { writes: [], held, partial: false }),
  )) {
    const prefix = mountPrefix({ ...departure, local: false });
    await barrier.transact((tx) => addDeparture(tx, departure));
    for (let after: string | undefined = prefix; after !== undefined;) {
      after = await barrier.transact(async (tx): Promise<string | undefined> => {
        const keys = await tx.scan(prefix, ROWS_PER_PAGE, after);
        for (const key of keys) tx.delete(key);
        return keys.at(-1);
      });
    }
  }
  await barrier.transact(async (tx) => storeHeldMounts(tx, held));
}

async function rowsBelow(tx: ReadTx, prefixes: readonly string[]): Promise<ReadonlyMap<string, Bytes>> {
  const rows = new Map<string, Bytes>();
  for (const prefix of prefixes) {
    let keys = await tx.scan(prefix, ROWS_PER_PAGE);
    for (; keys.length > 0; keys = await tx.scan(prefix, ROWS_PER_PAGE, keys.at(-1))) {
      for (const key of keys) {
        const value = await tx.get(key);
        if (value !== undefined) rows.set(key, value);
      }
    }
  }
  return rows;
}
