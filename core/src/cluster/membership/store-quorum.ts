/**
 * Decides which changes of a Raft cluster's voters keep its data safe. Being a voter does not prove that a node's store has the
 * data: the commit log is trimmed, and the files of a swap (a commit that replaces all data, as in a restore) never pass through
 * it. Pure. An undefined status is unknown, and counts as no store. In a status, `applied` and `swapped` are the store's last
 * commit and last swap, `prepared` is the pending swap whose files it has, and `logStart` is the oldest commit that the writer
 * keeps.
 */
import type { StoreStatus } from '../../storage/ledger/member/store-status.ts';

type KnownStatus = StoreStatus | undefined;

/** A store that is further behind would delay the trimming of the log, and a takeover. */
const TRAILING_COMMITS_MAX = 1000;

/** Whether the node of `store` may become a voter. `all` are the stores of the cluster. */
export function isCurrent(store: KnownStatus, all: readonly KnownStatus[]): boolean {
  return (
    store !== undefined &&
    holdsData(store, all) &&
    all.every((other) => other?.state !== 'complete' || other.applied - store.applied <= TRAILING_COMMITS_MAX)
  );
}

/**
 * Whether the node of a damaged store has to become a voter anyway. A recovery can leave only voters without data. They take no
 * copy of a damaged store, and only a voter becomes active, where an operator can repair it.
 */
export function isLastResort(
  store: KnownStatus,
  voters: readonly KnownStatus[],
  all: readonly KnownStatus[],
): boolean {
  return (
    store?.state === 'damaged' &&
    voters.every((voter) => voter?.state === 'incomplete') &&
    !all.some((other) => other?.state === 'complete')
  );
}

/** Returns why too few of the remaining voters have the data, or undefined if enough do. */
export function whyNoStoreMajority(
  remaining: readonly KnownStatus[],
  all: readonly KnownStatus[],
): string | undefined {
  const holders = remaining.filter((store) => store !== undefined && holdsData(store, all)).length;
  return holders > remaining.length / 2
    ? undefined
    : `only ${holders} of the other ${remaining.length} voters are known to have a complete copy of the data, which is not a majority. See "operator raft autopilot state"`;
}

/**
 * Whether a majority of the remaining voters report complete stores, but the other nodes' reports contradict that. After a swap,
 * this lasts until each has read the log.
 */
export function isStoreMajorityPending(
  remaining: readonly KnownStatus[],
  all: readonly KnownStatus[],
): boolean {
  return whyNoStoreMajority(remaining, all) !== undefined && whyNoStoreMajority(remaining, []) === undefined;
}

/**
 * Whether a store has the data. A store reports itself as complete until it meets a trim, or a swap whose files it lacks, so the
 * others' reports count too.
 */
function holdsData(store: StoreStatus, all: readonly KnownStatus[]): boolean {
  const lacksSwapOf = (other: KnownStatus) =>
    other !== undefined &&
    other.state !== 'incomplete' &&
    ((other.swapped ?? 0) > store.applied ||
      (other.prepared !== undefined && other.prepared !== store.prepared && other.problem === undefined));
  const isBehindLogOf = (other: KnownStatus) => (other?.logStart ?? 0) > store.synced.sequence + 1;
  return (
    store.state === 'complete' &&
    store.problem === undefined &&
    !all.some(lacksSwapOf) &&
    !all.some(isBehindLogOf)
  );
}
