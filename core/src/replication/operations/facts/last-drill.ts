/** The result of the latest drill on this cluster. */

import { getJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

export const LAST_DRILL_KEY = 'own/drill/last';

export type LastDrill = {
  /** When it ended, ms since 1970. */
  readonly time: number;
  readonly passed: boolean;
  readonly timeToServeMs: number;
};

export function lastDrill(tx: ReadTx): Promise<LastDrill | undefined> {
  return getJson<LastDrill>(tx, LAST_DRILL_KEY);
}
