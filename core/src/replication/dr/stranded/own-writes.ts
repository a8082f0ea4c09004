/**
 * Saves this cluster's writes that its new primary lacks, before the initial sync replaces all local data. Both the local
 * data and the staged copy of the primary's are available at that point.
 */

import { FETCH_KEYS_MAX } from '../../../base/limits.ts';
import type { BarrierControl } from '../../../storage/barrier/barrier.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import { isEmpty, type Kept, keepReplaced, keepStranded } from '../../skeleton/stranded/set.ts';
import type { SyncClient } from '../../sync/client.ts';
import { compareAt } from '../../sync/compare.ts';
import { findFork } from '../../sync/fork.ts';
import { relate } from '../../sync/lineage.ts';

/** Undefined when the primary has all of it, and when the two have no common history. */
export async function keepOwnWrites(options: {
  readonly barrier: BarrierControl;
  readonly staged: Reading;
  readonly primary: SyncClient;
  readonly setId: string;
  readonly now: number;
}): Promise<Kept | undefined> {
  const { barrier, staged, primary, setId, now } = options;
  const { ledger } = barrier;
  const head = ledger.head();
  const relation = relate(
    { epochs: ledger.epochs(), head },
    { epochs: staged.epochs(), head: staged.head() },
  );
  if (relation.shared === 0) return undefined;
  // The epochs of a partially synced ledger may be those of the primary that it was syncing from.
  const partial = ledger.repairing();
  const limit = partial ? Math.min(head.index, staged.head().index) : relation.limit;
  const fork = await findFork(ledger, primary, limit);
  if (fork === head.index) return undefined;
  const assumed = partial ? undefined : limit;
  const kept = await keepStranded(barrier, ledger, { setId, fork, assumed, now });
  if (!kept.set.complete) await keepDifferences(barrier, staged, kept.set.id);
  return isEmpty(kept.set) ? undefined : kept;
}

/** Saves the local entries that differ from the staged data or are missing in it. */
export async function keepDifferences(barrier: BarrierControl, staged: Reading, id: string): Promise<void> {
  const { ledger } = barrier;
  for (const keyClass of ['shared', 'local'] as const) {
    const frontier = [''];
    for (let path = frontier.pop(); path !== undefined; path = frontier.pop()) {
      const found = compareAt(path, staged.node(keyClass, path), (at) => ledger.node(keyClass, at));
      frontier.push(...found.descend);
      const keys = [...found.fetch, ...found.drop];
      for (let at = 0; at < keys.length; at += FETCH_KEYS_MAX) {
        // A damaged entry is of no use, and must not prevent the restore that replaces it.
        const intact = await ledger.fetch(keyClass, keys.slice(at, at + FETCH_KEYS_MAX), () => undefined);
        await keepReplaced(barrier, id, intact);
      }
    }
  }
}
