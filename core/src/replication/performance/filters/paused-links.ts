/**
 * Pauses replication to a performance secondary whose paths filter may have been lost, so that it cannot receive data that it
 * must not have (docs/decisions/0093-lost-filters.md). The "gap" (`gap.ts`) records the last event that may have lost filters,
 * and a secondary ID is "settled" once it has been checked since. The pause is stored in the filter's `undecided` field, so any
 * write or deletion of the filter ends it. A "link" is the replication to one secondary. A "witness" here is a cluster whose
 * report of its own filter can be trusted. `pause.fork` is the WAL position at which a DR failover branched off.
 */

import { addRevision, revisionFrom } from '../../../model/mounts/filter-revisions.ts';
import { isOpen, openFilter, sameRule, undecidedFrom } from '../../../model/mounts/merged-filters.ts';
import {
  filterKey,
  findFilter,
  type Pause,
  reviseFilter,
  storeFilter,
} from '../../../model/mounts/paths-filter.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { Position, Reading } from '../../../storage/ledger/ledger.ts';
import { hashAt } from '../../sync/fork.ts';
import type { PerformanceDeps } from '../deps.ts';
import type { Follow, Hello } from '../protocol/frames.ts';
import { loadEpochs, SECONDARIES, type StoredEpoch } from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { addMember, type FilterGap, isWitness, loadGap, memberOf, openGap, settleId } from './gap.ts';

type Deps = Pick<PerformanceDeps, 'env' | 'barrier' | 'recordEvent'>;

export async function isPaused(tx: ReadTx, id: string): Promise<boolean> {
  return (await findFilter(tx, id))?.undecided?.pause !== undefined;
}

/** Pauses the link to the secondary `id`. Refuses as `storeFilter` does. */
export async function pauseLink({ env, recordEvent }: Deps, tx: Tx, id: string, given: Pause): Promise<void> {
  const stored = await findFilter(tx, id);
  const filter = stored ?? openFilter(id);
  // After a second loss, no WAL position can prove that the secondary has the latest filter.
  const pause = filter.undecided?.pause === undefined ? given : {};
  const undecided = { ...undecidedFrom(filter, env.clock.now()), pause };
  // A new revision of an allow list would remove the mounts whose creation was lost.
  await (stored ? storeFilter : reviseFilter)(tx, { ...filter, undecided });
  if (pause.fork === undefined) await settleId(tx, id);
  tx.afterCommit(() => {
    const text = `${PERFORMANCE_TEXT.linkPaused(id)} ${PERFORMANCE_TEXT.decideFilter}`;
    env.log.named('replication').write('warn', text);
    recordEvent('filter-undecided', 'warn', text);
  });
}

/**
 * Pauses every link, because this cluster has lost writes and cannot tell which secondaries were connected meanwhile. `memberId`
 * is its own.
 */
export async function pauseAll(deps: Deps, tx: Tx, memberId: string): Promise<void> {
  const known = (await SECONDARIES.list(tx)).map(({ id }) => id);
  await openGap(tx, memberId, { cause: 'rollback', known, witnesses: [] });
  for (const id of known) await pauseLink(deps, tx, id, {});
}

/** Pauses every link if a secondary has WAL entries that this cluster wrote and no longer has, as on an old disk. */
export async function detectRollback(
  deps: Deps,
  memberId: string,
  hello: Hello,
  { position }: Follow,
): Promise<void> {
  if (position === undefined || !(await hasLost(deps.barrier.ledger, position))) return;
  await deps.barrier.transact(async (tx) => {
    const gap = await loadGap(tx);
    const served = gap && memberOf(gap, hello.memberId);
    // Each secondary shows the same rollback until it has followed this cluster again.
    const isKnown = gap?.cause === 'rollback' && (served === undefined || served.from === position.hash);
    if (!isKnown) await pauseAll(deps, tx, memberId);
  });
}

/**
 * Decides whether to pause or resume a secondary that has just connected, after its reported filters are merged. It is paused
 * unless its filter is known to be the latest.
 */
export async function reviewPause(deps: Deps, tx: Tx, hello: Hello, follow: Follow): Promise<void> {
  const { position, applied, mayLackFilter } = follow;
  const id = hello.secondaryId;
  const filter = await findFilter(tx, id);
  const fork = filter?.undecided?.pause?.fork;
  // The secondary reconnected to the former primary after the fork point, so it received its filter there.
  const wasBack =
    fork !== undefined &&
    !mayLackFilter &&
    position?.epoch.id === fork.epochId &&
    position.index > fork.index;
  const gap = await loadGap(tx);
  if (gap !== undefined && !wasBack && !(await isCleared(deps, tx, gap, hello, follow)))
    return pauseLink(deps, tx, id, {});

  // An activation token with another ID does not count as an operator's decision.
  const enrolled = (await SECONDARIES.list(tx)).filter(({ usedBy }) => usedBy === hello.memberId);
  for (const former of applied ? [applied, ...enrolled] : enrolled) {
    const undecided = former.id === id ? undefined : (await findFilter(tx, former.id))?.undecided;
    if (undecided?.pause && (await addRevision(tx, id, revisionFrom([former.id, undecided.since]))))
      return pauseLink(deps, tx, id, {});
  }

  if (filter?.undecided === undefined || !wasBack) return;
  const { pause: _pause, ...undecided } = filter.undecided;
  const remaining = sameRule(filter, undecided.previous) ? undefined : undecided;
  if (isOpen(filter)) tx.delete(filterKey(id));
  else await storeFilter(tx, { ...filter, undecided: remaining });
}

/**
 * Marks `id`, the secondary ID that this cluster had before its promotion, as settled. This cluster never reports a filter under
 * that ID again, so a failback would otherwise pause it. The rejoining former primary reports the filter instead, unless it may
 * have lost writes itself.
 */
export async function settleFormerId(tx: Tx, id: string, hello: Hello, follow: Follow): Promise<void> {
  const epochs = await loadEpochs(tx);
  const hasReported = hello.walEpoch.id === epochs.at(-1)?.from?.epoch.id && !follow.mayLackFilter;
  const gap = await loadGap(tx);
  if (hasReported && gap?.cause === 'promotion' && isWitness(gap, hello.memberId)) await settleId(tx, id);
}

/** Records that the secondary is about to be sent data, and returns true. Returns false while its link is paused. */
export async function openLink(deps: Deps, hello: Hello, { position }: Follow): Promise<boolean> {
  return deps.barrier.transact(async (tx) => {
    if (await isPaused(tx, hello.secondaryId)) return false;
    await settleId(tx, hello.secondaryId);
    await addMember(tx, { memberId: hello.memberId, from: position?.hash });
    return true;
  });
}

/** Returns the warnings for a new activation token of `id`: that its link is paused or may be, or that its filter may be lost. */
export async function pauseWarnings(tx: ReadTx, id: string): Promise<readonly string[]> {
  if (await isPaused(tx, id)) return [PERFORMANCE_TEXT.linkPaused(id), PERFORMANCE_TEXT.decideFilter];
  const gap = await loadGap(tx);
  if (gap === undefined || gap.settled.includes(id)) return [];
  if (gap.known.includes(id)) return [PERFORMANCE_TEXT.tokenMayPause(id)];
  // Another secondary may have reported its filter.
  return (await findFilter(tx, id)) === undefined ? [PERFORMANCE_TEXT.tokenAfterLoss(id)] : [];
}

/** Whether the filter here, merged with the secondary's report, is the latest that was acknowledged for it. */
async function isCleared(
  { barrier }: Deps,
  tx: ReadTx,
  gap: FilterGap,
  { secondaryId, memberId, epoch }: Hello,
  { position, mayLackFilter, epochId }: Follow,
): Promise<boolean> {
  if (gap.settled.includes(secondaryId)) return true;
  // This cluster cannot report an earlier filter for the ID. That is safe only for a new ID, which an operator approved by
  // creating its activation token.
  if (epoch.counter === 0 || memberOf(gap, memberId) !== undefined) return !gap.known.includes(secondaryId);
  if (mayLackFilter || !isWitness(gap, memberId)) return false;
  // The secondary must have followed one of this cluster's own epochs. Any other primary acknowledged filters without replicating
  // them here.
  if (gap.cause === 'failover' && position !== undefined)
    return barrier.ledger.epochs().some(({ id }) => id === position.epoch.id);
  const epochs = await loadEpochs(tx);
  if (gap.cause === 'promotion' && missedLostPrimary(gap, epochs, memberId, epochId)) return false;
  const followed = epochId || (position && epoch.id);
  return followed === undefined || epochs.some(({ id }) => id === followed);
}

/**
 * Whether a cluster last followed, or led, an epoch before that of the primary that the gap's promotion replaced. Its ID was new to
 * that primary, which therefore acknowledged its filter without any confirmation.
 */
function missedLostPrimary(
  gap: FilterGap,
  epochs: readonly StoredEpoch[],
  memberId: string,
  epochId: string,
): boolean {
  const isOfPromoted = (one: StoredEpoch) => one.memberId === gap.members[0]?.memberId;
  const lost = epochs.slice(0, epochs.findLastIndex(isOfPromoted)).findLastIndex((one) => !isOfPromoted(one));
  const last = epochs.findLastIndex((one) => one.id === epochId || one.memberId === memberId);
  return last >= 0 && last < lost;
}

async function hasLost(ledger: Reading, { epoch, index, hash }: Position): Promise<boolean> {
  const head = ledger.head();
  if (epoch.id !== head.epoch.id) return false;
  return index > head.index || ((await hashAt(ledger, index)) ?? hash) !== hash;
}
