/**
 * Links that carry no data, because a filter may be lost that no remaining cluster has seen (docs/decisions/0093-lost-filters.md).
 * The pause is part of the filter's `undecided`, so any write or deletion of the filter ends it.
 */
import type { ReadTx, Tx } from '../../barrier/store.ts';
import { type Feature, featureKey } from '../../ledger/features.ts';
import { addRevision, revisionFrom } from '../../mounts/filter-revisions.ts';
import { isOpen, openFilter, sameRule, undecidedFrom } from '../../mounts/merged-filters.ts';
import {
  allFilters,
  filterKey,
  findFilter,
  type Pause,
  reviseFilter,
  storeFilter,
} from '../../mounts/paths-filter.ts';
import { storeFirstUse } from '../link/first-use.ts';
import type { PerformanceDeps } from './deps.ts';
import type { Follow, Hello } from './frames.ts';
import { loadEpochs, SECONDARIES } from './rows.ts';
import { PERFORMANCE_TEXT } from './texts.ts';

type Deps = Pick<PerformanceDeps, 'env' | 'config' | 'recordEvent'>;

/** In use during a pause, which version 0.2.0 would ignore. */
const FEATURE: Feature = 'local-paused-links';

export async function isPaused(tx: ReadTx, id: string): Promise<boolean> {
  return (await findFilter(tx, id))?.undecided?.pause !== undefined;
}

/** Refuses as `storeFilter`. */
export async function pauseLink(
  { env, config, recordEvent }: Deps,
  tx: Tx,
  id: string,
  given: Pause,
): Promise<void> {
  const stored = await findFilter(tx, id);
  const filter = stored ?? openFilter(id);
  // No position vouches for two lost histories.
  const pause = filter.undecided?.pause === undefined ? given : {};
  const undecided = { ...undecidedFrom(filter, env.clock.now()), pause };
  // A new revision of an allow list would order the removal of the mounts whose creation was lost.
  await (stored ? storeFilter : reviseFilter)(tx, { ...filter, undecided });
  storeFirstUse({ env, config }, tx, FEATURE);
  tx.afterCommit(() => {
    const text = `${PERFORMANCE_TEXT.linkPaused(id)} ${PERFORMANCE_TEXT.decideFilter}`;
    env.log.named('replication').write('warn', text);
    recordEvent('filter-undecided', 'warn', text);
  });
}

/** When a secondary connects, after its reported filters are merged. */
export async function reviewPause(
  deps: Deps,
  tx: Tx,
  hello: Hello,
  { position, applied }: Follow,
): Promise<void> {
  const id = hello.secondaryId;
  const epochs = await loadEpochs(tx);
  const copied = epochs.findLastIndex(({ isOfCopy }) => isOfCopy);
  const filter = await findFilter(tx, id);
  const isNewer =
    (hello.epoch.counter === 0 && filter === undefined) ||
    epochs.findIndex((one) => one.id === hello.epoch.id) >= copied;
  if (!isNewer && (await noteCopy(tx, id))) return pauseLink(deps, tx, id, {});

  // An activation token with another ID is no decision.
  const enrolled = (await SECONDARIES.list(tx)).filter(({ usedBy }) => usedBy === hello.memberId);
  for (const former of applied ? [applied, ...enrolled] : enrolled) {
    const undecided = former.id === id ? undefined : (await findFilter(tx, former.id))?.undecided;
    if (undecided?.pause && (await addRevision(tx, id, revisionFrom([former.id, undecided.since]))))
      return pauseLink(deps, tx, id, {});
  }

  if (filter?.undecided === undefined || position === undefined) return;
  const { pause, ...undecided } = filter.undecided;
  if (pause?.fork?.epochId !== position.epoch.id || position.index <= pause.fork.index) return;
  // It came back to the former primary, which sent it the filter before this position.
  const remaining = sameRule(filter, undecided.previous) ? undefined : undecided;
  if (isOpen(filter)) tx.delete(filterKey(id));
  else await storeFilter(tx, { ...filter, undecided: remaining });
  await releasePauseFeature(tx);
}

/** After the last pause has ended, older versions may read the data again. */
export async function releasePauseFeature(tx: Tx): Promise<void> {
  if ((await tx.get(featureKey(FEATURE))) === undefined) return;
  if (!(await allFilters(tx)).some(({ undecided }) => undecided?.pause)) tx.delete(featureKey(FEATURE));
}

/** The promotion of a copy pauses each link once, unless its filter was written first. Whether `id` was still due. */
export async function noteCopy(tx: Tx, id: string): Promise<boolean> {
  const epoch = (await loadEpochs(tx)).findLast(({ isOfCopy }) => isOfCopy);
  return epoch !== undefined && addRevision(tx, id, revisionFrom(epoch.id));
}
