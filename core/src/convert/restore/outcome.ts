/** The final status of the latest restore, or of a warm standby's last snapshot. It is encrypted, because its report names paths. */
import type { ConversionStatus } from '@holdfast/api/conversion-status';
import { ENTRY_BYTES_MAX } from '../../base/limits.ts';
import { getJson, jsonEntry } from '../../storage/barrier/json-entry.ts';
import type { Store, Tx } from '../../storage/barrier/store.ts';
import type { Entry } from '../../storage/engine/engine.ts';
import type { RestoreMarker } from '../../storage/seal/restore-marker.ts';

const OUTCOME_KEY = 'own/core/restore-outcome';

/** Builds the stored outcome. The source's clients choose paths, so a report that does not fit must not fail the commit. */
export function outcomeEntry(status: ConversionStatus): Entry {
  const whole = jsonEntry(status);
  const value = whole.length <= ENTRY_BYTES_MAX ? whole : jsonEntry({ ...status, report: undefined });
  return { key: OUTCOME_KEY, value };
}

export function putOutcome(tx: Tx, status: ConversionStatus): void {
  tx.put(OUTCOME_KEY, outcomeEntry(status).value);
}

/**
 * Reads the status of the latest restore. One that was abandoned has stored no outcome, and is known only from its `notice`, the
 * public status that it left for the other nodes.
 */
export async function readOutcome(
  store: Store,
  notice: RestoreMarker | undefined,
): Promise<ConversionStatus | undefined> {
  const stored = await store.read((tx) => getJson<ConversionStatus>(tx, OUTCOME_KEY));
  if (notice === undefined || notice.id === stored?.id) return stored;
  const { id, state, message, percent } = notice;
  return { id, dry_run: false, state, message, percent };
}
