/**
 * Records the WAL index at which damage was last "adopted": a forced reindex accepted damaged or missing data as the cluster's
 * state. Such a reindex changes the Merkle root without a WAL entry, so replaying the WAL from an earlier state cannot reproduce
 * a later one. The record is replicated.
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

/**
 * Records that damage was adopted at the newest WAL entry. If the ledger accepts no replicated writes, as on a secondary, the
 * record stays pending until a promotion.
 */
export async function noteAdoption(barrier: BarrierControl): Promise<void> {
  const { ledger } = barrier;
  await barrier.transact(async (tx) =>
    putJson(tx, ledger.frozen() ? PENDING_ADOPTION_KEY : ADOPTION_KEY, { index: ledger.head().index }),
  );
}

/**
 * Completes a pending adoption, in the commit of a promotion that follows the WAL entry `index`. A promotion during an unfinished
 * Merkle sync counts as an adoption, because that data may lack entries too.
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
