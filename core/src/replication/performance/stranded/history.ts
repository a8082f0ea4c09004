/**
 * Describes which shared writes a performance primary has, as lists of epochs, and tests whether a given write is among them.
 * This file does no I/O.
 */
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import { compareEpochs, type SetEpoch, type StoredEpoch, type WalPoint } from '../rows.ts';

/** The limit of each list in a history. Older epochs count as contained. */
export const HISTORY_EPOCHS_MAX = 1024;

/** The epochs that a primary has, and how far. Both lists are oldest first. */
export type History = {
  /** The epochs of the set, each with the last position that its primary had of the one before. */
  readonly epochs: readonly (SetEpoch & { readonly from?: WalPoint | undefined })[];
  /** The last position of each epoch of this primary's WAL. A DR failover begins one. */
  readonly walEnds: readonly WalPoint[];
};

/** Where a write was first committed: under which epoch of the set, and where in the WAL of that epoch's primary. */
export type WriteOrigin = { readonly epoch: SetEpoch; readonly position: WalPoint };

export function historyOf(epochs: readonly StoredEpoch[], wal: readonly Epoch[], lastIndex: number): History {
  const walEnds = wal.map(({ counter, id }, at) => ({
    epoch: { counter, id },
    index: (wal[at + 1]?.fromIndex ?? lastIndex + 1) - 1,
  }));
  return { epochs: epochs.slice(-HISTORY_EPOCHS_MAX), walEnds: walEnds.slice(-HISTORY_EPOCHS_MAX) };
}

export function historyContains({ epochs, walEnds }: History, { epoch, position }: WriteOrigin): boolean {
  const at = epochs.findIndex(({ id }) => id === epoch.id);
  if (at < 0) return epoch.counter < (epochs[0]?.counter ?? 0);
  const next = epochs[at + 1];
  const end = next === undefined ? walEnds.find((one) => one.epoch.id === position.epoch.id) : next.from;
  return end !== undefined && compareEpochs(position.epoch, end.epoch) <= 0 && position.index <= end.index;
}
