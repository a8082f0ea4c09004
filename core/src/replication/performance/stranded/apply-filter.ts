/** A mount that a filter takes from this cluster also leaves its stranded sets of performance replication. */
import type { Store } from '../../../barrier/store.ts';
import type { Pace } from '../../../base/pace.ts';
import { encodeRecord } from '../../../ledger/record.ts';
import { ALL_MOUNTS, type MountSet, sameMounts } from '../../../mounts/mount-set.ts';
import {
  deleteReplaced,
  deleteStrandedRecord,
  findStranded,
  listQuarantined,
  putStrandedRecord,
  putStrandedSet,
  type StrandedSet,
} from '../../dr/stranded/stranded.ts';
import { ownStrandedRows, recordsIn, replacedIn } from '../../dr/stranded/stranded-rows.ts';
import { selectionOf } from '../selection.ts';
import { performanceSets } from './keeper.ts';

export async function filterStrandedSets(store: Store, filter: MountSet, pace: Pace): Promise<void> {
  if (sameMounts(filter, ALL_MOUNTS)) return;
  const quarantined = (await store.read(listQuarantined)).filter(({ cause }) => cause === 'performance');
  for (const set of [...(await store.read(performanceSets)), ...quarantined])
    if (!sameMounts(set.filter ?? ALL_MOUNTS, filter)) await filterSet(store, set, filter, pace);
}

/** The description changes last, so the next connection repeats an interrupted pass. */
async function filterSet(store: Store, set: StrandedSet, filter: MountSet, pace: Pace): Promise<void> {
  const { id } = set;
  const { includes } = selectionOf(filter);
  const rows = ownStrandedRows(store);
  const left = { records: 0, operations: 0 };
  for await (const record of recordsIn(rows, { ...set, records: 0 })) {
    const ops = record.ops.filter(({ key }) => includes(key));
    left.records += Math.min(1, ops.length);
    left.operations += ops.length;
    await pace();
    if (ops.length === record.ops.length) continue;
    await store.transact(async (tx) => {
      await deleteStrandedRecord(tx, id, record.index);
      if (ops.length > 0) putStrandedRecord(tx, id, record.index, encodeRecord({ ...record, ops }));
    });
  }
  for await (const { key } of replacedIn(rows, set)) {
    if (!includes(key)) await store.transact((tx) => deleteReplaced(tx, id, key));
    await pace();
  }
  await store.transact(async (tx) => {
    // An operator may have dropped it meanwhile.
    const current = await findStranded(tx, id);
    if (current !== undefined) putStrandedSet(tx, { ...current, ...left, filter }, undefined);
  });
}
