/**
 * Saves a DR cluster's unreplicated writes as a stranded set: every WAL entry after the fork (the last entry that it shares with
 * the new primary), with the keyring that decrypts them. If the WAL does not reach back to the fork, the set is incomplete, and
 * the entries that differ from the new data are saved as well.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { FETCH_KEYS_MAX } from '../../../base/limits.ts';
import { UNPACED } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { type BarrierControl, KEYRING_KEY } from '../../../storage/barrier/barrier.ts';
import { isReplicatedEntry } from '../../../storage/barrier/set-keys.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import type { Head, Reading } from '../../../storage/ledger/ledger.ts';
import {
  isEmpty,
  type LostWrites,
  type SavedStrandedSet,
  saveLostWrites,
  saveReplaced,
} from '../../skeleton/stranded/save.ts';
import { dropStranded, findStranded } from '../../skeleton/stranded/set.ts';
import type { SyncClient } from '../../sync/client.ts';
import { compareAt } from '../../sync/compare.ts';
import { findFork } from '../../sync/fork.ts';
import { compareHistories } from '../../sync/lineage.ts';
import { copySince } from '../copy-state.ts';

/** Saves the WAL entries after `fork`. When the fork is unknown it saves those after `assumed`, or else all that are retained. */
export async function saveStrandedEntries(
  barrier: BarrierControl,
  facts: {
    readonly setId: string;
    readonly fork: number | undefined;
    readonly assumed: number | undefined;
    readonly now: number;
    readonly cause?: 'restore';
  },
): Promise<SavedStrandedSet> {
  const { ledger } = barrier;
  const { fork, assumed, now: kept, ...origin } = facts;
  const { epoch, index, hash } = ledger.head();
  const copy = await copySince(barrier, fork ?? assumed ?? 0);
  const lost: LostWrites = {
    description: {
      id: idOf(ledger.head()),
      kept,
      ...origin,
      ...(copy && { copy }),
      to: index,
      head: { epoch, index, hash },
      epoch: ledger.epochs().at(-1),
    },
    from: (fork ?? assumed ?? ledger.oldest() - 1) + 1,
    isForkKnown: fork !== undefined,
    select: (entry) => (isReplicatedEntry(entry) ? undefined : entry.ops),
    keyring: (tx) => keyringOf(barrier, tx),
  };
  return saveLostWrites(barrier, lost, UNPACED);
}

/**
 * Drops the stranded set that was saved for a rejoin which did not finish. The cluster is going to serve its own data after all,
 * so those writes are not lost.
 */
export async function dropLiveWrites(barrier: BarrierControl): Promise<void> {
  const set = await barrier.read((tx) => findStranded(tx, idOf(barrier.ledger.head())));
  if (set !== undefined && set.cause === undefined && set.records > 0) await dropStranded(barrier, set.id);
}

function idOf({ index, hash }: Head): string {
  return `${index}-${hash.slice(0, 16)}`;
}

/**
 * Returns the keyring to save with a stranded set. If a sync has already replaced it with one under another root key, it returns
 * that entry as stored.
 */
export async function keyringOf(barrier: BarrierControl, tx: Tx): Promise<Bytes | undefined> {
  try {
    return await barrier.keyringToKeep(tx);
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    return tx.get(KEYRING_KEY);
  }
}

/**
 * Saves this cluster's unreplicated writes before an initial sync replaces the local data with the `staged` copy. Returns
 * undefined if the primary has every write, or the two have no common history.
 */
export async function saveOwnWrites(options: {
  readonly barrier: BarrierControl;
  readonly staged: Reading;
  readonly primary: SyncClient;
  readonly setId: string;
  readonly now: number;
}): Promise<SavedStrandedSet | undefined> {
  const { barrier, staged, primary, setId, now } = options;
  const { ledger } = barrier;
  const head = ledger.head();
  const relation = compareHistories(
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
  const kept = await saveStrandedEntries(barrier, { setId, fork, assumed, now });
  if (!kept.set.complete) await saveDifferences(barrier, staged, kept.set.id);
  return isEmpty(kept.set) ? undefined : kept;
}

/** Saves the local entries that differ from the staged data or are missing in it. */
export async function saveDifferences(barrier: BarrierControl, staged: Reading, id: string): Promise<void> {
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
        await saveReplaced(barrier, id, intact);
      }
    }
  }
}
