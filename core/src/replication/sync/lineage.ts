/**
 * Finds the common ancestry of two histories. Pure. A history is the list of epochs, each opened by one writer, and the head of
 * the WAL. Both are replicated with the data, so any two clusters of a set can compare them when they connect.
 */
import type { Epoch, Head } from '../../storage/ledger/ledger.ts';

export type History = { readonly epochs: readonly Epoch[]; readonly head: Head };

export type HistoryRelation = {
  /** Length of the common prefix of epochs. */
  readonly shared: number;
  /** Highest index up to which the WALs can be the same, going by the epochs alone. */
  readonly limit: number;
  /** The first epoch that only one side has. */
  readonly onlyMine: Epoch | undefined;
  readonly onlyTheirs: Epoch | undefined;
};

/** Compares two histories by epoch IDs. `limit` is 0 when they have no epoch in common. */
export function compareHistories(mine: History, theirs: History): HistoryRelation {
  let shared = 0;
  while (
    shared < mine.epochs.length &&
    shared < theirs.epochs.length &&
    mine.epochs[shared]?.id === theirs.epochs[shared]?.id
  ) {
    shared += 1;
  }
  const onlyMine = mine.epochs[shared];
  const onlyTheirs = theirs.epochs[shared];
  const ends = [mine.head.index, theirs.head.index];
  if (onlyMine !== undefined) ends.push(onlyMine.fromIndex - 1);
  if (onlyTheirs !== undefined) ends.push(onlyTheirs.fromIndex - 1);
  return { shared, limit: shared === 0 ? 0 : Math.max(0, Math.min(...ends)), onlyMine, onlyTheirs };
}

/** The last epoch of a history. */
export function currentEpoch(history: History): Epoch | undefined {
  return history.epochs.at(-1);
}
