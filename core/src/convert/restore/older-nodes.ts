import { badRequest } from '../../base/refusal.ts';
import type { Member } from '../../model/ha/nodes.ts';
import { FEATURES, unsupported } from '../../storage/ledger/features.ts';
import { TEXT } from './texts.ts';

/** Converted data may use any storage feature. The secondaries do not count, because the cluster leaves them. */
export function mustHaveNoOlderNode(others: readonly Member[]): void {
  const older = others.find(({ features = [] }) => unsupported(FEATURES, features).length > 0);
  if (older !== undefined) throw badRequest(TEXT.olderNode(`"${older.hostname}" (${older.apiAddress})`));
}
