/**
 * Tombstones ("marks") for items that clients have revoked or deleted. Put-back needs them, because an item that was deleted
 * after a failover looks like one that the failover lost. The fork is the WAL position at which the lost writes diverged from
 * this cluster's history.
 *
 * A client can invent names, so a scope (such as a mount) has 4,096 buckets, each with only its newest marks. Invariant:
 * `wasEnded` returns `no` only if no mark since the fork can have been evicted.
 */

import { toHex, utf8 } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Position } from '../../storage/ledger/ledger.ts';
import type { EndedItem, Fork } from './ended.ts';

/** A mark has the WAL head that preceded it, because the clocks of two clusters cannot order it against a lost write. */
type Mark = Fork & { readonly hash: string };

/** The storage prefix, next to the other marks that put-back reads. */
const ENDED = 'local/core/mended/ended/';
const BUCKET_MARKS_MAX = 16;

/** Stores the mark for `item` at this WAL position. */
export async function putEnded(tx: Tx, env: Env, item: EndedItem, { epoch, index }: Position): Promise<void> {
  const { key, hash, marks } = await bucketOf(tx, env, item);
  const all = [...marks.filter((mark) => mark.hash !== hash), { hash, epoch: epoch.counter, index }];
  putJson(inNamespace(tx, undefined), key, all.slice(-BUCKET_MARKS_MAX));
}

/**
 * Whether `item` was revoked or deleted since the fork; `perhaps` if its mark may have been evicted. Without a fork, marks of any
 * age count.
 */
export async function wasEnded(
  { tx, env, fork }: { readonly tx: ReadTx; readonly env: Env; readonly fork?: Fork | undefined },
  item: EndedItem,
): Promise<'yes' | 'no' | 'perhaps'> {
  const { hash, marks } = await bucketOf(tx, env, item);
  const since = marks.filter(({ epoch, index }) => !fork || epoch > fork.epoch || index >= fork.index);
  if (since.some((mark) => mark.hash === hash)) return 'yes';
  return since.length < BUCKET_MARKS_MAX ? 'no' : 'perhaps';
}

async function bucketOf(tx: ReadTx, { crypto }: Env, { scope, name }: EndedItem) {
  const digest = (text: string) => toHex(crypto.sha256(utf8(text)).subarray(0, 16));
  const hash = digest(name);
  const key = `${ENDED}${digest(scope)}/${hash.slice(0, 3)}`;
  return { key, hash, marks: (await getJson<readonly Mark[]>(inNamespace(tx, undefined), key)) ?? [] };
}
