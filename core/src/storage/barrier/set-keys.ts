/**
 * Which entries belong to a performance replication set, and which to one of its clusters.
 *
 * The set's entries are encrypted under the set keyring, so every cluster stores the same bytes. Only the performance
 * primary writes them. A cluster that has never been in such a set has no set keyring, and uses its own for everything.
 */

import { Refusal } from '../../base/refusal.ts';
import { type Key, keyAfter, prefixEnd } from '../engine/engine.ts';
import { EPOCHS_KEY } from '../ledger/epochs.ts';
import type { LogRecord } from '../ledger/ledger.ts';
import { KEYRING_KEY, SET_KEYRING_KEY } from './barrier.ts';
import type { ReadTx } from './store.ts';

/**
 * Present while another cluster writes the set's entries. Every commit that writes such an entry reads this key, so none slips
 * past a role change.
 */
export const READ_ONLY_KEY = 'local/core/set-read-only';

/** A secondary's position in its primary's WAL. Every commit of replicated entries writes it. */
export const PROGRESS_KEY = 'local/replication/performance/progress';

/** The primary's writes that a secondary has stored, and not yet applied. */
export const STAGED_WRITES_PREFIX = 'local/core/staged-writes/';

/** The set's clusters, for the topology on a DR secondary. */
export const MEMBERS_KEY = 'local/replication/performance/members';

/** The secondaries that a performance primary has no connection to. */
export const ABSENCES_KEY = 'local/replication/performance/absences';

/**
 * Keys of which each cluster has its own value, although they are below `shared/` for format compatibility. A trailing slash
 * marks a prefix.
 */
const PER_CLUSTER_KEYS: readonly string[] = [
  EPOCHS_KEY,
  KEYRING_KEY,
  'shared/core/version-history',
  'shared/import/',
];

/** The keys of `PER_CLUSTER_KEYS`, as key ranges. */
export const PER_CLUSTER_RANGES: readonly { readonly from: Key; readonly to: Key }[] = PER_CLUSTER_KEYS.map(
  (from) => ({ from, to: from.endsWith('/') ? prefixEnd(from) : keyAfter(from) }),
);

/** Whether `key` belongs to the replication set, rather than to one cluster. */
export function isSetKey(key: Key): boolean {
  return (
    key.startsWith('shared/') &&
    !PER_CLUSTER_KEYS.some((own) => (own.endsWith('/') ? key.startsWith(own) : key === own))
  );
}

/** Whether this cluster is or was in a performance replication set. */
export async function isInSet(tx: ReadTx): Promise<boolean> {
  return !tx.isOutsideSet && (await tx.get(SET_KEYRING_KEY)) !== undefined;
}

/** Whether another cluster writes the set's entries. */
export async function isSetReadOnly(tx: ReadTx): Promise<boolean> {
  return !tx.isOutsideSet && (await tx.get(READ_ONLY_KEY)) !== undefined;
}

/**
 * Whether a WAL entry holds only what this cluster has learned from or about the other clusters of its set. Losing it in a DR
 * failover does no harm, because the promoted cluster learns the same again.
 */
export function isReplicatedEntry({ ops }: LogRecord): boolean {
  return ops.some(
    ({ key, value }) =>
      key === MEMBERS_KEY ||
      key === ABSENCES_KEY ||
      key.startsWith(STAGED_WRITES_PREFIX) ||
      (key === PROGRESS_KEY && value !== undefined),
  );
}

/** A transaction on a performance secondary wrote an entry of the set. Nothing of it was stored. */
export class SharedWrite extends Refusal {
  constructor() {
    super(400, 'cannot write to readonly storage: only the performance primary changes shared data');
  }
}
