/**
 * Records what clients revoke and delete. A later put-back of stranded writes checks these records, so that it does not silently
 * bring such an item back.
 */

import { type EndedItem, endedItem } from '../../../model/logical/ended.ts';
import { putEnded } from '../../../model/logical/ended-marks.ts';
import { pathInNamespace } from '../../../model/mounts/mount.ts';
import { mayHaveStrandedSets } from '../../../replication/lost-items.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Core, SystemContext } from '../core.ts';

/** Paths whose deletions are not recorded, because put-back restores nothing there. */
const UNMARKED = /^(?:cubbyhole|sys\/raw)\//;
/** Backup configurations: the only items that put-back restores and whose deletion does not run in the request's transaction. */
const BACKUP_CONFIG = /^sys\/(?:replication\/dr\/backup|storage\/raft\/snapshot-auto)\/config\//;

/** Records that a client revoked or deleted `item`, if the cluster may have stranded sets. */
export async function markEnded(core: Core, outerTx: Tx, item: EndedItem): Promise<void> {
  const tx = inNamespace(outerTx, undefined);
  if (!(await mayHaveStrandedSets({ tx, epochs: core.epochs }))) return;
  await putEnded(tx, core.env, item, core.barrier.ledger.head());
}

/**
 * Records a successful DELETE, whether or not the item existed: a client may have recreated an item that a failover lost, and
 * then deleted it.
 */
export async function markDeleted(
  { core, request: { path }, mount }: SystemContext,
  tx: Tx | undefined,
): Promise<void> {
  if (UNMARKED.test(path)) return;
  const below = path.slice(pathInNamespace(mount).length);
  const mark = (one: Tx) => markEnded(core, one, endedItem({ ...mount, namespace: one.namespace }, below));
  if (tx !== undefined) await mark(tx);
  else if (BACKUP_CONFIG.test(path) && !core.barrier.ledger.frozen()) await core.store.transact(mark);
}
