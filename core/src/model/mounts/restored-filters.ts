/**
 * A restore keeps the current paths filters, which select the mounts that each performance secondary receives. Their paths were
 * resolved to UUIDs against the mount table from before the restore, so they must be resolved again.
 */

import type { Pace } from '../../base/pace.ts';
import type { Store, Tx } from '../../storage/barrier/store.ts';
import { mergeFilters, openFilter, sameRule, undecidedFrom } from './merged-filters.ts';
import { complement, mountSet } from './mount-set.ts';
import { sharedMountsIn } from './part-search.ts';
import { absentMounts, allFilters, storeFilter } from './paths-filter.ts';

/**
 * Resolves the filters in the restored data, `tx`, again. `present` is the store from before the restore. A mount that a filter
 * withholds there stays withheld, at whatever path. If the snapshot lacks it, it counts as disabled: another snapshot may bring
 * it back. A filter whose paths change is marked `undecided`, for an operator to review.
 */
export async function resolveRestoredFilters(tx: Tx, present: Store, pace: Pace, now: number): Promise<void> {
  for (const filter of await allFilters(tx)) {
    const mounted = await present.read((current) => sharedMountsIn(current, complement(filter.mounts), pace));
    const withheld = [...filter.disabled, ...mounted.map(({ uuid }) => uuid)];
    const disabled = await absentMounts(tx, withheld, pace);
    const kept = { ...filter, mounts: mountSet('except', withheld), disabled };
    const merged = await mergeFilters(tx, kept, openFilter(filter.id), pace);
    const undecided = sameRule(merged, filter) ? filter.undecided : undecidedFrom(filter, now);
    await storeFilter(tx, { ...filter, ...merged, undecided });
  }
}
