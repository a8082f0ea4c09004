/**
 * Removes deleted data from the WAL and from the files of the storage, without waiting for retention. The request is a replicated
 * entry, so the clusters that follow this WAL do the same. A purge follows the removal of a mount by a paths filter. Its result
 * is `erased` if a compaction has rewritten the files, and `deleted` if the storage cannot do that.
 */
import type { FilterPurge } from '@holdfast/api/performance-status';
import type { BarrierControl } from '../../storage/barrier/barrier.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { WalFollower } from './retention.ts';

type Purge = { readonly through: number };
/** Version 0.2.0 stored no result, and may have left data in the files. Its last purge is repeated. */
type Purged = Purge & { readonly result?: Exclude<FilterPurge, 'pending'> };

export const PURGE_KEY = 'local/core/wal-purge';
/** The last request that this cluster has completed. */
const PURGED_KEY = 'own/core/wal-purged';
/** Counts the attempts at an initial sync. The data that replaces this cluster's does not inherit it. */
const STAGED_KEY = 'own/replication/staged-rows';
/** A follower that is silent for longer does not delay a purge, and catches up by a Merkle sync, ms. */
const SILENT_MS_MAX = 30_000;

/** Asks for a purge of the WAL entries up to `index`. */
export function requestPurge(tx: Tx, index: number): void {
  putJson(tx, PURGE_KEY, { through: index } satisfies Purge);
}

/**
 * Records that an initial sync is about to write its rows into a storage whose files keep deleted data. Returns whether the rows
 * of an earlier attempt still await `eraseDiscarded`.
 */
export async function noteStagedRows(tx: Tx): Promise<boolean> {
  const before = (await getJson<number>(tx, STAGED_KEY)) ?? 0;
  putJson(tx, STAGED_KEY, before + 1);
  return before > 0;
}

/** Once no initial sync runs, removes the rows of those that did not finish from the files, and returns the result. */
export async function eraseDiscarded(barrier: BarrierControl): Promise<Purged['result']> {
  if (barrier.ledger.frozen()) return undefined;
  const attempts = await barrier.read((tx) => getJson<number>(tx, STAGED_KEY));
  if (attempts === undefined) return undefined;
  const isErased = await barrier.ledger.compact();
  await barrier.transact(async (tx) => {
    if ((await getJson<number>(tx, STAGED_KEY)) === attempts) tx.delete(STAGED_KEY);
  });
  return isErased ? 'erased' : 'deleted';
}

/**
 * Returns the state of the last purge request. Undefined if there was none, or if `tx.isOutsideSet` says that this cluster has
 * never been in a performance replication set.
 */
export async function purgeState(tx: ReadTx): Promise<FilterPurge | undefined> {
  const requested = tx.isOutsideSet ? undefined : await getJson<Purge>(tx, PURGE_KEY);
  if (requested === undefined) return undefined;
  const done = await getJson<Purged>(tx, PURGED_KEY);
  return (done?.through === requested.through && done.result) || 'pending';
}

/**
 * Runs the last requested purge once no live follower needs its WAL entries, and returns the result. A compaction can take
 * minutes. `deleteCopies` deletes the data from this cluster's `own/` entries, and returns whether there was any.
 */
export async function purgeWhenDue(
  barrier: BarrierControl,
  followers: readonly WalFollower[],
  deleteCopies: () => Promise<boolean>,
): Promise<Purged['result']> {
  const { ledger } = barrier;
  if (ledger.repairing()) return undefined;
  const due = await barrier.read(async (tx) =>
    (await purgeState(tx)) === 'pending' ? getJson<Purge>(tx, PURGE_KEY) : undefined,
  );
  if (due === undefined) return undefined;
  const through = Math.min(due.through, ledger.head().index);
  const live = followers.filter(({ silentMs }) => silentMs <= SILENT_MS_MAX);
  const needed = Math.min(...live.map(({ needs = 0 }) => needs));
  if (needed <= through) return undefined;
  await ledger.inbox?.drain();
  // Copies under `own/` share their files with later WAL entries, so those must be truncated too. If the request arrived by a
  // Merkle sync, that sync has made such copies of the values that it replaced.
  const hadCopies = (await deleteCopies()) || (ledger.frozen() && ledger.oldest() > through);
  const kept = hadCopies ? Math.min(needed, ledger.head().index + 1) : through + 1;
  if (ledger.repairing()) return undefined;
  if (ledger.oldest() < kept) await ledger.truncateBefore(kept);
  const result = (await ledger.compact()) ? 'erased' : 'deleted';
  await barrier.transact(async (tx) => putJson(tx, PURGED_KEY, { ...due, result } satisfies Purged));
  return result;
}
