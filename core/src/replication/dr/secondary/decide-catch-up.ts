/** Decides how a secondary catches up with the primary that it has just connected to. Pure. */
import type { Epoch } from '../../../storage/ledger/ledger.ts';
import { compareHistories, currentEpoch, type History } from '../../sync/lineage.ts';

export type CatchUp =
  /** Request the WAL entries after our head. The primary checks that it retains them and that our head matches. */
  | { readonly way: 'stream' }
  /** Run a Merkle sync: our data is empty, partially synced or diverged. */
  | { readonly way: 'compare' }
  /** We hold WAL entries that the primary lacks, at the latest from `limit` + 1 on: save them, then sync. */
  | { readonly way: 'strand'; readonly limit: number }
  /** We have followed a primary with a later epoch than this one's, and never go back. */
  | { readonly way: 'outdated'; readonly epoch: Epoch }
  /** No common history: only a wipe that an operator requests can join the two. */
  | { readonly way: 'stranger' };

export function decideCatchUp(situation: {
  readonly mine: History;
  readonly theirs: History;
  readonly myClusterId: string;
  /** A sync has started and not finished, possibly before a crash. */
  readonly repairing: boolean;
  /** A WAL entry or a Merkle root has not matched since the last sync. */
  readonly mustCompare: boolean;
}): CatchUp {
  const { mine, theirs } = situation;
  // What the interrupted sync could overwrite was saved before it started.
  if (situation.repairing || mine.epochs.length === 0) return { way: 'compare' };
  const relation = compareHistories(mine, theirs);
  if (relation.shared === 0) return { way: 'stranger' };
  const last = currentEpoch(mine);
  const ahead = relation.onlyMine !== undefined && relation.onlyTheirs === undefined;
  if (ahead && last !== undefined && last.clusterId !== situation.myClusterId) {
    return { way: 'outdated', epoch: last };
  }
  if (mine.head.index > relation.limit) return { way: 'strand', limit: relation.limit };
  return { way: situation.mustCompare ? 'compare' : 'stream' };
}
