/**
 * A review says what a stranded set still holds that its primary lacks. The primary stores it in its replicated data, so it reaches
 * the cluster that keeps the set together with the writes that it vouches for. That cluster drops the set only by its review.
 */

import type { Signal, Timers } from '../../../base/env.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import { type StrandedSet, strandedKindOf } from './set.ts';

export type Review = {
  /** The API paths of the keys that exist only in the set. */
  readonly keys: readonly string[];
  /** Describes each revocation that is not in force. */
  readonly revocations: readonly string[];
  /** The UUIDs of the mounts that this cluster has disabled, and whose lost revocations a restore or a recovery would need. */
  readonly disabled: readonly string[];
  /** A restriction that the primary applies by itself has failed, and is tried again. */
  readonly hasFailures: boolean;
  /** Nothing is left that could be put back or exported. */
  readonly isEmpty: boolean;
};

/** A set may be widened under the same ID, and then needs a new review. */
type Row = Review & Pick<StrandedSet, 'from' | 'complete'>;

/** A performance secondary gets only shared entries. */
export const REVIEWS = {
  dr: 'local/core/mended/reviews/',
  performance: 'shared/core/mended/reviews/',
} as const;

const POLL_MS = 100;
/** A primary of 0.5.0 or earlier never stores a review. */
const WAIT_MS_MAX = 3000;

export async function reviewOf(tx: ReadTx, set: StrandedSet): Promise<Review | undefined> {
  const row = await getJson<Row>(tx, keyOf(set));
  if (row === undefined) return undefined;
  const { from, complete, ...review } = row;
  return from === set.from && complete === set.complete ? review : undefined;
}

/** Waits briefly for a review that `isFinal` accepts to be replicated to this cluster. Returns the last one. */
export async function awaitReview(
  { store, timers }: { readonly store: Store; readonly timers: Timers },
  set: StrandedSet,
  signal?: Signal,
  isFinal: (review: Review) => boolean = () => true,
): Promise<Review | undefined> {
  for (let waitedMs = 0; ; waitedMs += POLL_MS) {
    const review = await store.read((tx) => reviewOf(tx, set));
    if ((review !== undefined && isFinal(review)) || waitedMs >= WAIT_MS_MAX) return review;
    await timers.sleep(POLL_MS, signal);
  }
}

export function putReview(
  tx: Tx,
  set: Pick<StrandedSet, 'id' | 'cause' | 'from' | 'complete'>,
  review: Review,
): void {
  putJson(tx, keyOf(set), { ...review, from: set.from, complete: set.complete } satisfies Row);
}

/** Whether the ID begins that of a set which held nothing more, and so was dropped without a request. */
export async function wasEmptied(tx: ReadTx, id: string): Promise<boolean> {
  for (const folder of Object.values(REVIEWS)) {
    const name = (await tx.list(folder)).find((one) => one.startsWith(id));
    if (name !== undefined && (await getJson<Row>(tx, folder + name))?.isEmpty) return true;
  }
  return false;
}

function keyOf(set: Pick<StrandedSet, 'id' | 'cause'>): string {
  return REVIEWS[strandedKindOf(set)] + set.id;
}
