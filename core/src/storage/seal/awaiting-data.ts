/**
 * Marks a cluster that was initialized only to receive a backup or an initial sync. The mark is a storage feature: a stored flag
 * that makes older versions refuse the data. The cluster's health check fails, because it would refuse the tokens of clients as
 * invalid. The data that it receives replaces the mark.
 */
import { putJson } from '../barrier/json-entry.ts';
import type { Tx } from '../barrier/store.ts';
import { type Feature, featureKey } from '../ledger/features.ts';
import type { Reading } from '../ledger/ledger.ts';

const FEATURE: Feature = 'local-awaiting-data';

export function markAwaitingData(
  tx: Tx,
  firstUse: { readonly time: number; readonly software: string },
): void {
  putJson(tx, featureKey(FEATURE), firstUse);
}

export function isAwaitingData(ledger: Pick<Reading, 'features'>): boolean {
  return ledger.features().includes(FEATURE);
}
