/** What becomes of a Merkle sync when its secondary begins to write. */
import type { Dr } from '../dr.ts';
import { dropLiveWrites } from '../stranded/own-writes.ts';

/**
 * After the follower has stopped. Returns whether the data is partially synced, and is declared to be the state of this cluster.
 * That needs `force`, and happens only to data that is damaged, or whose sync an earlier release began.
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
