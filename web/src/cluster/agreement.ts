/** Whether two clusters are verified to hold the same data: their Merkle roots match at the same WAL index. Pure. */
import { type DrStatus, isConnected, type SecondaryRow } from './facts.ts';
import type { StatusLabel } from './labels.ts';

/** On a secondary: whether its data matches that of its primary. */
export function secondaryAgreement(dr: DrStatus): StatusLabel {
  const isCurrent = dr.connection_state === 'ready' && dr.lag_unknown_since === undefined;
  return agreement(dr, dr.primary_merkle_root, dr.primary_announced_index, isCurrent);
}

/** On a primary: whether the data of the secondary in `row` matches its own. */
export function rowAgreement(dr: DrStatus, row: SecondaryRow): StatusLabel {
  return agreement(
    dr,
    row.merkle_root ?? '',
    row.merkle_root_index,
    isConnected(row) && row.lag_unknown_since === undefined,
  );
}

/** The last comparison may be outdated if the other cluster is not connected now. */
function agreement(dr: DrStatus, root: string, index: number | undefined, isCurrent: boolean): StatusLabel {
  if (root === '' || index === undefined) return { text: 'Not compared yet', tone: 'neutral' };
  if (dr.merkle_root === root)
    return isCurrent
      ? { text: 'Equal', tone: 'success' }
      : { text: 'Equal at the last contact', tone: 'neutral' };
  if (dr.last_wal === index) return { text: 'Different', tone: 'danger' };
  // While WAL entries are in flight, the Merkle roots belong to different indexes.
  return isCurrent ? { text: 'Writes in flight', tone: 'info' } : { text: 'Unknown', tone: 'neutral' };
}
