/** The final status of the latest restore, with its report. It is encrypted, because the report names paths. */
import type { ConversionStatus } from '@holdfast/api/conversion-status';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { Store, Tx } from '../../storage/barrier/store.ts';
import type { RestoreMarker } from '../../storage/seal/restore-marker.ts';

const OUTCOME_KEY = 'own/core/restore-outcome';

export function putOutcome(tx: Tx, status: ConversionStatus): void {
  putJson(tx, OUTCOME_KEY, status);
}

/** An abandoned restore has left only its `notice`. */
export async function readOutcome(
  store: Store,
  notice: RestoreMarker | undefined,
): Promise<ConversionStatus | undefined> {
  const stored = await store.read((tx) => getJson<ConversionStatus>(tx, OUTCOME_KEY));
  if (notice === undefined || notice.id === stored?.id) return stored;
  const { id, state, message, percent } = notice;
  return { id, dry_run: false, state, message, percent };
}
