/**
 * Describes which shared writes a performance primary has, and tests whether a given write is among them. There are two kinds of
 * epoch: a performance promotion begins a new *set epoch*, and a DR failover of the primary begins a new *WAL epoch* within it.
 * This file does no I/O.
 */
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import { compareEpochs, type SetEpoch, type StoredEpoch, type WalPoint } from '../rows.ts';

/**
 * The maximum length of each list in a history. A set epoch that is older than the listed ones counts as contained, but an
 * unlisted WAL epoch does not.
 */
export const HISTORY_EPOCHS_MAX = 1024;

/** The epochs whose writes a primary has, and the position up to which it has each. Both lists are oldest first. */
export type History = {
  /** The set epochs. `from` is the last position of the previous set epoch that the new primary had received. */
  readonly epochs: readonly (SetEpoch & { readonly from?: WalPoint | undefined })[];
  /** The last position of each WAL epoch of this primary. */
  readonly walEnds: readonly WalPoint[];
};

/** Where a write was first committed: under which epoch of the set, and where in the WAL of that epoch's primary. */
export type WriteOrigin = { readonly epoch: SetEpoch; readonly position: WalPoint };

/** Builds the history of a primary whose WAL has the epochs `wal`, and ends at `lastIndex`. */
export function historyOf(epochs: readonly StoredEpoch[], wal: readonly Epoch[], lastIndex: number): History {
  const walEnds = wal.map(({ counter, id }, at) => ({
    epoch: { counter, id },
    index: (wal[at + 1]?.fromIndex ?? lastIndex + 1) - 1,
  }));
  return { epochs: epochs.slice(-HISTORY_EPOCHS_MAX), walEnds: walEnds.slice(-HISTORY_EPOCHS_MAX) };
}

/** Whether the primary with this history has the write that was first committed at the given origin. */
export function historyContains({ epochs, walEnds }: History, { epoch, position }: WriteOrigin): boolean {
  const at = epochs.findIndex(({ id }) => id === epoch.id);
  if (at < 0) return epoch.counter < (epochs[0]?.counter ?? 0);
  const next = epochs[at + 1];
  const end = next === undefined ? walEnds.find((one) => one.epoch.id === position.epoch.id) : next.from;
  return end !== undefined && compareEpochs(position.epoch, end.epoch) <= 0 && position.index <= end.index;
}
