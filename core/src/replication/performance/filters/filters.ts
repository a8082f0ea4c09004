/** The effect of a secondary's paths filter (`mounts/paths-filter.ts`) on its data, and the commands that change the filter. */

import {
  type DynamicFilter,
  type FilterDryRun,
  type FilteredMount,
  removalWarnings,
} from '@holdfast/api/paths-filter';
import { paceOf } from '../../../base/pace.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { type MountEntry, mountPrefix, mountRequestPath, publicType } from '../../../model/mounts/mount.ts';
import {
  ALL_MOUNTS,
  complement,
  difference,
  heldMounts,
  intersection,
  type MountSet,
} from '../../../model/mounts/mount-set.ts';
import { sharedMountsIn } from '../../../model/mounts/part-search.ts';
import {
  type FilterRule,
  filterKey,
  findFilter,
  resolveFilter,
  reviseFilter,
} from '../../../model/mounts/paths-filter.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { prefixEnd } from '../../../storage/engine/engine.ts';
import type { PerformanceDeps } from '../deps.ts';
import { settleId } from './gap.ts';

type FilterDeps = Pick<PerformanceDeps, 'env' | 'barrier' | 'config'>;

/** The most entries that a dry run counts for one mount, and in total. */
const COUNTED_OF_MOUNT_MAX = 10_000;
const COUNTED_MAX = 100_000;

/** Returns the mounts that the filter of the secondary `id` lets through: all, if it has no filter. */
export async function mountsFor(tx: ReadTx, id: string): Promise<MountSet> {
  return (await findFilter(tx, id))?.mounts ?? ALL_MOUNTS;
}

/**
 * Replaces the paths filter of the secondary `id`, or deletes it if there is no rule. That also counts as the operator's decision
 * if a failover may have lost the filter. A dry run only lists the mounts that would be added and removed.
 */
export async function changeFilter(
  deps: FilterDeps,
  tx: Tx,
  { id, rule, dryRun }: { readonly id: string; readonly rule?: FilterRule; readonly dryRun: boolean },
): Promise<Response> {
  const filter = rule && (await resolveFilter(tx, id, rule, paceOf(deps.env)));
  if (dryRun) {
    const data = await preview(deps, tx, await mountsFor(tx, id), filter?.mounts ?? ALL_MOUNTS);
    return { data, warnings: removalWarnings(data.removed) };
  }
  await settleId(tx, id);
  if (filter === undefined) tx.delete(filterKey(id));
  else await reviseFilter(tx, filter);
  return NO_CONTENT;
}

/** Lists the shared mounts and namespaces that are filtered out, which are those not in `present`. */
export async function dynamicFilter(deps: FilterDeps, tx: ReadTx, present: MountSet): Promise<DynamicFilter> {
  const absent = await sharedMountsIn(tx, complement(present), paceOf(deps.env));
  const namespaces = new Set(
    absent.flatMap(({ type, namespace }) => (type === 'system' ? (namespace?.path ?? []) : [])),
  );
  const mounts = absent.filter(({ namespace }) => !namespaces.has(namespace?.path ?? ''));
  return {
    dynamic_filtered_mounts: mounts.map(mountRequestPath),
    dynamic_filtered_namespaces: [...namespaces].sort(),
  };
}

async function preview(
  deps: FilterDeps,
  tx: ReadTx,
  before: MountSet,
  after: MountSet,
): Promise<FilterDryRun> {
  const pace = paceOf(deps.env);
  const added = await sharedMountsIn(tx, intersection(difference(after, before), await heldMounts(tx)), pace);
  const removed = await sharedMountsIn(tx, difference(before, after), pace);
  const shown = await withEntryCounts(deps, [...added, ...removed]);
  return { dry_run: true, added: shown.slice(0, added.length), removed: shown.slice(added.length) };
}

/**
 * Counts the entries of `mounts`. It reads outside the request's transaction, which every write to these mounts would otherwise
 * retry.
 */
async function withEntryCounts(
  { env, barrier }: FilterDeps,
  mounts: readonly MountEntry[],
): Promise<FilteredMount[]> {
  const pace = paceOf(env);
  const shown: FilteredMount[] = [];
  let budget = COUNTED_MAX;
  for (const mount of mounts) {
    const from = mountPrefix(mount);
    const limit = Math.min(budget, COUNTED_OF_MOUNT_MAX) + 1;
    const range = { from, to: prefixEnd(from), limit, keysOnly: true };
    const count = budget > 0 ? (await barrier.ledger.begin().range(range)).length : undefined;
    budget -= Math.max(1, count ?? 0);
    const entries = count === undefined || count === limit ? null : count;
    shown.push({ path: mountRequestPath(mount), type: publicType(mount), entries });
    await pace();
  }
  return shown;
}
