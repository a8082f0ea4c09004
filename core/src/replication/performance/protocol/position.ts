/** The position of a cluster's shared data, in terms that every cluster of its replication set can compare. */
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { RunningRole } from '../role-machine.ts';
import { currentEpoch, loadProgress } from '../rows.ts';

/** The name of a call that does nothing on the primary. Its reply names the last shared write, as every call's does. */
export const POSITION_CALL = 'position';

/** A position in the WAL of the performance primary of `setEpoch`. `walEpoch` counts that primary's DR failovers. */
export type SetPosition = { readonly setEpoch: number; readonly walEpoch: number; readonly index: number };

/** The position that a cluster has reached. No shared write lies between `lastShared` and `index`. */
export type ReachedPosition = SetPosition & { readonly lastShared: number };

/** Returns this cluster's position. `role` is undefined on a standby node, which knows only what is stored. */
export async function reachedPositionOf(
  tx: ReadTx,
  { ledger }: BarrierControl,
  role: RunningRole | undefined,
): Promise<ReachedPosition> {
  const { position, epoch, lastShared } =
    role?.kind === 'secondary' ? role.applier.progress : await loadProgress(tx);
  if (position !== undefined && epoch !== undefined)
    return { setEpoch: epoch.counter, walEpoch: position.epoch.counter, index: position.index, lastShared };
  // A primary, or a demoted one that has followed no other since.
  const head = ledger.head();
  return {
    setEpoch: (await currentEpoch(tx)).counter,
    walEpoch: head.epoch.counter,
    index: head.index,
    lastShared: role?.kind === 'primary' ? role.lastShared() : head.index,
  };
}
