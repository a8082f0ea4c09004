/**
 * Handles changes of paths filters that a failover, a promotion or an old disk has lost (docs/decisions/0093-lost-filters.md). A
 * secondary reports the filters that it has when it connects. If the primary has never seen one of those revisions, it narrows
 * its own filter to match and marks it `undecided` until an operator rewrites it.
 *
 * Invariant: this happens before the primary sends that secondary any data.
 */

import { paceOf } from '../../../base/pace.ts';
import { addRevision, hasRevision, revisionFrom } from '../../../model/mounts/filter-revisions.ts';
import {
  mergeFilters,
  openFilter,
  sameRule,
  undecidedFrom,
  withNewMounts,
} from '../../../model/mounts/merged-filters.ts';
import {
  allFilters,
  findFilter,
  type PathsFilter,
  reviseFilter,
  revisionOf,
  storeFilter,
} from '../../../model/mounts/paths-filter.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Follow, Hello } from '../protocol/frames.ts';
import { loadAppliedFilter, loadEpochs } from '../rows.ts';
import { historyContains, historyOf } from '../stranded/history.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';

type Deps = Pick<PerformanceDeps, 'env' | 'barrier' | 'recordEvent'>;

/** The limit on the JSON of other secondaries' filters in one frame. */
const REPORTED_LENGTH_MAX: number = 4 * 1024 * 1024;

/**
 * Returns the filter state that the secondary `id` reports to its primary when it connects. `applied` is the filter that it last
 * received for itself, and `filters` are those of all secondaries in its shared data.
 */
export async function reportedFilters(tx: ReadTx, id: string): Promise<Pick<Follow, 'applied' | 'filters'>> {
  const filters: PathsFilter[] = [];
  let length = 0;
  for (const stored of await allFilters(tx)) {
    const filter = stored.id === id ? stored : withNewMounts(stored);
    length += JSON.stringify(filter).length;
    if (filter.id === id || length <= REPORTED_LENGTH_MAX) filters.push(filter);
  }
  return { applied: await loadAppliedFilter(tx), filters };
}

/** Merges the filters that a connecting secondary reports into this primary's filters. */
export async function keepReportedFilters(deps: Deps, hello: Hello, follow: Follow): Promise<void> {
  const { barrier } = deps;
  const { ledger } = barrier;
  const { applied, filters, position } = follow;
  const history = historyOf(await barrier.read(loadEpochs), ledger.epochs(), ledger.head().index);
  const isAhead = position !== undefined && !historyContains(history, { epoch: hello.epoch, position });
  for (const filter of applied ? [applied, ...filters] : filters) {
    // Version 0.2.0 records no revisions, so its filters may just be outdated.
    if (filter.revision === undefined && !isAhead) continue;
    const isOwn = filter === applied || filter.id === hello.secondaryId;
    await (isOwn ? keepAppliedFilter : keepLostFilter)(deps, filter);
  }
  if (applied === undefined || applied.id === hello.secondaryId) return;
  // The secondary now has an activation token with another ID, so its filter moves to that ID. For an initial sync, only an
  // undecided filter moves.
  const former = await barrier.read((tx) => findFilter(tx, applied.id));
  const revision = revisionFrom([applied.id, revisionOf(applied)]);
  if (former !== undefined && (hello.epoch.counter > 0 || former.undecided))
    await keepAppliedFilter(deps, { ...former, id: hello.secondaryId, revision });
}

/** Narrows this primary's filter by `lost`, from a stranded set or another secondary, once for each revision. */
export function keepLostFilter(deps: Deps, lost: PathsFilter): Promise<void> {
  return deps.barrier.transact(async (tx) => {
    if (await isKnownFilter(tx, lost)) return;
    await noteLostFilter(tx, lost);
    await narrowFilter(deps, tx, lost);
  });
}

/** Whether this primary has had this revision of the filter, or has already merged it. */
export async function isKnownFilter(tx: ReadTx, filter: PathsFilter): Promise<boolean> {
  return (
    (await hasRevision(tx, filter.id, revisionOf(filter))) ||
    hasRevision(tx, filter.id, lostFilterMarker(filter))
  );
}

/** Records that a lost filter was handled, so that it is not merged again. */
export async function noteLostFilter(tx: Tx, lost: PathsFilter): Promise<void> {
  await addRevision(tx, lost.id, lostFilterMarker(lost));
}

/** The filters that await an operator's decision. */
export async function undecidedFilters(tx: ReadTx): Promise<readonly PathsFilter[]> {
  return (await allFilters(tx)).filter(({ undecided }) => undecided);
}

function keepAppliedFilter(deps: Deps, applied: PathsFilter): Promise<void> {
  return deps.barrier.transact(async (tx) => {
    if (await addRevision(tx, applied.id, revisionOf(applied))) await narrowFilter(deps, tx, applied);
  });
}

/**
 * Returns the value that marks a lost filter as merged. It differs from the revision itself, so that a later report by the
 * filter's own secondary, which may withhold more, is still merged.
 */
function lostFilterMarker(lost: PathsFilter): string {
  return revisionFrom(revisionOf(lost));
}

async function narrowFilter({ env, recordEvent }: Deps, tx: Tx, lost: PathsFilter): Promise<void> {
  const current = (await findFilter(tx, lost.id)) ?? openFilter(lost.id);
  const merged = await mergeFilters(tx, current, lost, paceOf(env));
  if (sameRule(merged, current)) {
    if (merged.disabled.join() !== current.disabled.join()) await storeFilter(tx, { ...current, ...merged });
    return;
  }
  await reviseFilter(tx, { ...merged, undecided: undecidedFrom(current, env.clock.now()) });
  tx.afterCommit(() => {
    const text = `${PERFORMANCE_TEXT.filterUndecided(lost.id)} ${PERFORMANCE_TEXT.decideFilter}`;
    env.log.named('replication').write('warn', text);
    recordEvent('filter-undecided', 'warn', text);
  });
}
