import { badRequest } from '../../base/refusal.ts';
import type { Member } from '../../model/ha/nodes.ts';
import { FEATURES, unsupported } from '../../storage/ledger/features.ts';
import { UNFINISHED_FEATURE } from '../../storage/seal/self-init-marker.ts';
import { TEXT } from './texts.ts';

/** Converted data may use any other storage feature. */
const NEEDED = FEATURES.filter((name) => name !== UNFINISHED_FEATURE);

/** Refuses if a node of this cluster runs an older version. The secondaries do not count, because the cluster leaves them. */
export function mustHaveNoOlderNode(others: readonly Member[]): void {
  const older = others.find(({ features = [] }) => unsupported(NEEDED, features).length > 0);
  if (older !== undefined) throw badRequest(TEXT.olderNode(`"${older.hostname}" (${older.apiAddress})`));
}
