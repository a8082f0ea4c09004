import { badRequest } from '../../base/refusal.ts';
import type { Member } from '../../model/ha/nodes.ts';
import { FEATURES, unsupported } from '../../storage/ledger/features.ts';
import { UNFINISHED_FEATURE } from '../../storage/seal/self-init-marker.ts';
import { TEXT } from './texts.ts';

/**
 * The storage features that every node must support before a Vault or OpenBao snapshot is restored. Converted data may use any of
 * them.
 */
const NEEDED = FEATURES.filter((name) => name !== UNFINISHED_FEATURE);

/**
 * Refuses if a node of this cluster runs an older version. The secondaries do not count, because the restore takes the cluster
 * out of its replication set.
 */
export function mustHaveNoOlderNode(others: readonly Member[]): void {
  const older = others.find(({ features = [] }) => unsupported(NEEDED, features).length > 0);
  if (older !== undefined) throw badRequest(TEXT.olderNode(`"${older.hostname}" (${older.apiAddress})`));
}
