/**
 * A forced reindex changes the Merkle root without a WAL entry, so no state from before it leads to one after it. This
 * replicated entry says where that last happened.
 */
import type { BarrierControl } from '../../barrier/barrier.ts';
import { getJson, putJson } from '../../barrier/json-entry.ts';
import type { ReadTx } from '../../barrier/store.ts';

const KEY = 'local/core/adopted-damage';

/** States up to this WAL index may have entries that were lost since. 0 if no damage was ever adopted. */
export async function adoptedAt(tx: ReadTx): Promise<number> {
  return (await getJson<{ readonly index: number }>(tx, KEY))?.index ?? 0;
}

export async function noteAdoption(barrier: BarrierControl): Promise<void> {
  const { ledger } = barrier;
  if (!ledger.frozen())
    await barrier.transact(async (tx) => putJson(tx, KEY, { index: ledger.head().index }));
}
