/**
 * Detects a snapshot that contains writes which a failover or a restore has since discarded. Such a snapshot may hold data whose
 * protecting restrictions were lost too. A restriction is a write that took access away, such as a revocation or a narrower
 * policy.
 */

import { legsFrom } from '../../../backup/wal-since.ts';
import { restoreLinksAfter } from '../../../replication/dr/restores.ts';
import { lostRestrictions } from '../replication/put-back/restrictions.ts';
import type { Comparison } from './comparison.ts';

const UNDONE = 'a failover or a restore has undone the chosen time';
/** Restrictions of these kinds concern only their own item, which a recovery reverts anyway. */
const ITEM_KINDS = ['secret', 'metadata', 'overwrite', 'lease', 'certificate', 'revocation'];

/**
 * Describes a lost restriction that protected the snapshot's data (see `ReturningData.lacks`). Returns undefined if the snapshot
 * is part of this cluster's current history, or if the lost restrictions are in force again.
 */
export async function findLostRestriction(comparison: Comparison): Promise<string | undefined> {
  const { core, snapshot } = comparison;
  if (!(await isUndone(comparison))) return undefined;
  const { sets } = await core.replication.surveyStranded();
  const covering = sets.filter(({ set }) => set.from <= snapshot.index && snapshot.index <= set.to);
  if (covering.length === 0) return `${UNDONE}, and no stranded set tells which restrictions were lost`;
  for (const stranded of covering) {
    const { restrictions, isKnown } = await lostRestrictions(core, stranded);
    if (!isKnown) return `${UNDONE}, and some of the lost restrictions are unknown`;
    const lost = restrictions.find(({ kind }) => !ITEM_KINDS.includes(kind));
    if (lost) return `${UNDONE}, and a lost restriction is not in force (${lost.kind} at ${lost.path})`;
  }
  return undefined;
}

/**
 * Whether the snapshot's last WAL entry was discarded, by a later epoch that began at or before it, or by a restore to an earlier
 * point.
 */
async function isUndone({ core, snapshot: { epoch, index } }: Comparison): Promise<boolean> {
  const epochs = core.barrier.ledger.epochs();
  const next = epochs.find(({ counter }) => counter > epoch.counter);
  if (next !== undefined && next.fromIndex <= index) return true;
  if (epochs.some(({ counter, id }) => counter === epoch.counter && id !== epoch.id)) return true;
  const links = await core.store.read((tx) => restoreLinksAfter(tx, index));
  return legsFrom(index, links).some((leg) => leg.isUndone);
}
