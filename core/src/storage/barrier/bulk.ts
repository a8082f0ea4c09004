/** Helpers for background jobs that process many entries while clients are busy. */
import { allEnded } from '../../base/scope.ts';
import type { ReadTx, Store, Tx } from './store.ts';

/**
 * Like `store.read`, but the result may mix several moments. It is for statistics, and for finding work that a transaction checks
 * again. A validated scan among busy writers would be repeated until it runs exclusively, which stalls them all.
 */
export function readUnvalidated<T>(store: Pick<Store, 'read'>, work: (tx: ReadTx) => Promise<T>): Promise<T> {
  let first: { readonly result: T } | undefined;
  return store.read(async (tx) => {
    first ??= { result: await work(tx) };
    return first.result;
  });
}

/** Runs one transaction for each `size` items, concurrently, and adds up the results. It fails only after all have ended. */
export async function transactInBatches<T>(
  store: Store,
  items: readonly T[],
  size: number,
  work: (tx: Tx, batch: readonly T[]) => Promise<number>,
): Promise<number> {
  const running: Promise<number>[] = [];
  for (let at = 0; at < items.length; at += size)
    running.push(store.transact((tx) => work(tx, items.slice(at, at + size))));
  return (await allEnded(running)).reduce((sum, count) => sum + count, 0);
}
