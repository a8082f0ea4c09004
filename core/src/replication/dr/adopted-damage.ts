/**
 * A forced reindex changes the Merkle root without a WAL entry, so no state from before it leads to one after it. This
 * replicated entry says where that last happened.
 */
import { ADOPTION_KEY, type BarrierControl, PENDING_ADOPTION_KEY } from '../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

/** States up to this WAL index may have entries that were lost since. 0 if no damage was ever adopted. */
export async function adoptedAt(tx: ReadTx): Promise<number> {
  return (await getJson<{ readonly index: number }>(tx, ADOPTION_KEY))?.index ?? 0;
}

export async function noteAdoption(barrier: BarrierControl): Promise<void> {
  const { ledger } = barrier;
  await barrier.transact(async (tx) =>
    putJson(tx, ledger.frozen() ? PENDING_ADOPTION_KEY : ADOPTION_KEY, { index: ledger.head().index }),
  );
}

/** In the commit of a promotion that follows `index`. Partially synced data may lack entries just as adopted damage does. */
export async function carryAdoption(tx: Tx, index: number, isPartialSync: boolean): Promise<void> {
  if (!isPartialSync && (await tx.get(PENDING_ADOPTION_KEY)) === undefined) return;
  putJson(tx, ADOPTION_KEY, { index });
  tx.delete(PENDING_ADOPTION_KEY);
}
