/**
 * Extra fields of a hook event. A cluster that is restored on a new server continues counting from the epoch of its snapshot, and
 * so repeats epoch numbers that the hook's receiver has seen. These fields let the receiver tell it from a former primary. Pure.
 */
import type { HookEvent } from '@holdfast/api/hooks';
import type { Epoch } from '../../../storage/ledger/ledger.ts';

export type EpochOrigin = Required<Pick<HookEvent, 'epoch_time_ms' | 'restored'>>;

/**
 * Returns the fields for the last epoch in `history`. `epoch_time_ms` is when it began, and always increases. `restored` is true
 * if the cluster `clusterId` opened it after restoring another cluster's data. `restoredIn` lists the IDs of the epochs in which
 * this cluster has restored.
 */
export function epochOrigin(
  history: readonly Epoch[],
  clusterId: string,
  restoredIn: readonly string[],
): EpochOrigin {
  const [before, last] = [history.at(-2), history.at(-1)];
  // A restore in place keeps the history, and happens in an epoch of the same cluster.
  const isTakenOver = before !== undefined && before.clusterId !== clusterId && last?.clusterId === clusterId;
  return {
    // A successor whose clock is behind must not look older than its predecessor.
    epoch_time_ms: history.reduce((earlier, { time }) => Math.max(earlier + 1, time), 0),
    restored: isTakenOver && restoredIn.includes(before.id),
  };
}
