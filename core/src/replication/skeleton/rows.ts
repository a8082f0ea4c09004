/** Helpers that write or delete several storage entries in one transaction. */
import type { Tx } from '../../storage/barrier/store.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { Ledger } from '../../storage/ledger/ledger.ts';

/** Deletes everything below `prefix`, a page at a time within one transaction. */
export async function deleteAll(tx: Tx, prefix: string): Promise<void> {
  for (;;) {
    const keys = await tx.scan(prefix, 500);
    for (const key of keys) tx.delete(key);
    if (keys.length < 500) return;
  }
}

/** Commits `entries` directly to the ledger, without the barrier's encryption. */
export async function putOwn(to: Ledger, entries: readonly Entry[]): Promise<void> {
  const transaction = to.begin();
  for (const { key, value } of entries) transaction.put(key, value);
  await to.commit(transaction);
}
