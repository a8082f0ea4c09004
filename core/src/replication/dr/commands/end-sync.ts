/** Ends an unfinished Merkle sync when its secondary becomes writable. */
import type { Dr } from '../dr.ts';
import { dropLiveWrites } from '../stranded/own-writes.ts';

/**
 * Ends the sync. Call it after this secondary has disconnected from its primary. Returns whether partially synced data was
 * accepted as this cluster's state. That needs `force`, and happens only if the data is damaged or an earlier release began the
 * sync.
 */
export async function endSync({ deps, state, stranded }: Dr): Promise<boolean> {
  const { ledger } = deps.barrier;
  const announced = state.view().contact?.head;
  await ledger.endRepair();
  await ledger.dropDifferences();
  if (!ledger.repairing()) {
    await dropLiveWrites(deps.barrier);
    await stranded.recount();
    return false;
  }
  const mine = ledger.head();
  const epoch = ledger.epochs().at(-1);
  const base = announced !== undefined && announced.index > mine.index ? announced : mine;
  await ledger.settle({
    ...mine,
    index: base.index,
    hash: base.hash,
    epoch: epoch === undefined ? mine.epoch : { counter: epoch.counter, id: epoch.id },
  });
  return true;
}
