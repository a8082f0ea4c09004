/** Vault's status fields of this cluster's Merkle tree. Pure. */
import type { ReindexStatus, TreeStatus } from '@holdfast/api/dr-status';
import type { Ledger } from '../../../storage/ledger/ledger.ts';
import type { LastCheck } from '../../dr/facts/last-check.ts';

/** Go's zero time, in Unix seconds. */
const NEVER_CHECKED = '-62135596800';

/** Builds the fields. Vault's `ssct_generation_counter` is the number of epochs after the first. */
export function treeStatus(facts: {
  readonly ledger: Pick<Ledger, 'epochs'>;
  readonly isDamaged?: boolean;
  readonly lastCheck: LastCheck | undefined;
  readonly reindex: ReindexStatus;
}): TreeStatus {
  const { ledger, lastCheck, reindex } = facts;
  return {
    ...reindex,
    corrupted_merkle_tree: facts.isDamaged || lastCheck?.corrupted === true,
    last_corruption_check_epoch:
      lastCheck === undefined ? NEVER_CHECKED : String(Math.floor(lastCheck.time / 1000)),
    ssct_generation_counter: Math.max(0, (ledger.epochs().at(-1)?.counter ?? 1) - 1),
  };
}
