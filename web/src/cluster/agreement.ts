/** Whether two sites are proven to hold the same: at the same log index the roots of their indexes are equal. Pure. */
import type { DrStatus, SecondaryRow } from './facts.ts';
import type { Words } from './words.ts';

export function secondaryAgreement(dr: DrStatus): Words {
  const isHeard = dr.connectionState === 'ready' && dr.lagUnknownSince === undefined;
  return agreement(dr, dr.primaryMerkleRoot, dr.announcedIndex, isHeard);
}

export function rowAgreement(dr: DrStatus, row: SecondaryRow): Words {
  return agreement(
    dr,
    row.merkleRoot,
    row.merkleRootIndex,
    row.connected && row.lagUnknownSince === undefined,
  );
}

/** What was true when the other side was last heard may not be any more. */
function agreement(dr: DrStatus, root: string, index: number | undefined, isHeard: boolean): Words {
  if (root === '' || index === undefined) return { text: 'Not compared yet', tone: 'neutral' };
  if (dr.merkleRoot === root)
    return isHeard
      ? { text: 'Equal', tone: 'success' }
      : { text: 'Equal at the last contact', tone: 'neutral' };
  if (dr.lastWal === index) return { text: 'Different', tone: 'danger' };
  // While WAL entries are on their way, the roots belong to different moments.
  return isHeard ? { text: 'Writes in flight', tone: 'info' } : { text: 'Unknown', tone: 'neutral' };
}
