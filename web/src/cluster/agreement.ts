/** Whether two clusters are verified to hold the same data: their Merkle roots match at the same WAL index. Pure. */
import type { DrStatus, SecondaryRow } from './facts.ts';
import type { StatusLabel } from './labels.ts';

/** On a secondary: whether its data matches that of its primary. */
export function secondaryAgreement(dr: DrStatus): StatusLabel {
  const isConnected = dr.connectionState === 'ready' && dr.lagUnknownSince === undefined;
  return agreement(dr, dr.primaryMerkleRoot, dr.announcedIndex, isConnected);
}

/** On a primary: whether the data of the secondary in `row` matches its own. */
export function rowAgreement(dr: DrStatus, row: SecondaryRow): StatusLabel {
  return agreement(
    dr,
    row.merkleRoot,
    row.merkleRootIndex,
    row.connected && row.lagUnknownSince === undefined,
  );
}

/** The last comparison may be outdated if the other cluster is not connected now. */
function agreement(dr: DrStatus, root: string, index: number | undefined, isConnected: boolean): StatusLabel {
  if (root === '' || index === undefined) return { text: 'Not compared yet', tone: 'neutral' };
  if (dr.merkleRoot === root)
    return isConnected
      ? { text: 'Equal', tone: 'success' }
      : { text: 'Equal at the last contact', tone: 'neutral' };
  if (dr.lastWal === index) return { text: 'Different', tone: 'danger' };
  // While WAL entries are in flight, the Merkle roots belong to different indexes.
  return isConnected ? { text: 'Writes in flight', tone: 'info' } : { text: 'Unknown', tone: 'neutral' };
}
