/**
 * Records where a forced reindex last accepted damaged data. Such a reindex changes the Merkle root without a WAL entry, so no
 * state from before it leads to one after it. The entry is replicated.
 */
import { ADOPTION_KEY, type BarrierControl, PENDING_ADOPTION_KEY } from '../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';

/**
 * Returns the WAL index up to which earlier states may have entries that have since been lost, or 0 if no damage was ever
 * adopted.
 */
export async function adoptedAt(tx: ReadTx): Promise<number> {
  return (await getJson<{ readonly index: number }>(tx, ADOPTION_KEY))?.index ?? 0;
}

/** Records that damage was adopted at the current head. On a frozen ledger the record stays pending until a promotion. */
export async function noteAdoption(barrier: BarrierControl): Promise<void> {
  const { ledger } = barrier;
  await barrier.transact(async (tx) =>
    putJson(tx, ledger.frozen() ? PENDING_ADOPTION_KEY : ADOPTION_KEY, { index: ledger.head().index }),
  );
}

/**
 * Records a pending adoption in the commit of the promotion after `index`. A partial sync counts as one, because its data may
 * lack entries too.
 */
export async function recordAdoptionAtPromotion(
  tx: Tx,
  index: number,
  isPartialSync: boolean,
): Promise<void> {
  if (!isPartialSync && (await tx.get(PENDING_ADOPTION_KEY)) === undefined) return;
  putJson(tx, ADOPTION_KEY, { index });
  tx.delete(PENDING_ADOPTION_KEY);
}
