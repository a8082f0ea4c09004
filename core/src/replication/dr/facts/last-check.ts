/** The result of the latest Merkle check on this cluster. */

import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { CHECK_KEY } from '../rows.ts';

export type LastCheck = { readonly time: number; readonly corrupted: boolean };

export function lastCheck(tx: ReadTx): Promise<LastCheck | undefined> {
  return getJson<LastCheck>(tx, CHECK_KEY);
}
