/** The lag of this cluster's secondaries. Pure. */
import { type DrStatus, isConnected, type SecondaryRow } from '../../cluster/facts.ts';
import { countedText } from '../../components/time.ts';

/**
 * Returns a secondary's lag in WAL entries. Undefined during a Merkle sync, when its WAL index says nothing about its data, and
 * while it does not respond.
 */
function lagOf(row: SecondaryRow): number | undefined {
  return row.state === 'compare' || row.lag_unknown_since !== undefined ? undefined : row.lag_records;
}

/** Describes the largest lag of the connected secondaries. The lag of the others is shown beside each of them. */
export function furthestBehindText(dr: DrStatus): string {
  const lags = dr.secondaries.filter(isConnected).map(lagOf);
  if (lags.length === 0) return 'No secondary is connected';
  const known = lags.filter((lag) => lag !== undefined);
  return known.length < lags.length
    ? 'Not known yet'
    : countedText(Math.max(...known), 'WAL entry', 'WAL entries');
}
