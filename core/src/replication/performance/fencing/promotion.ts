/** The possible data loss of a promotion, and the stored record of this cluster's last promotion. */
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';
import { durationText } from '../../skeleton/words.ts';
import { compareEpochs, type WalPoint } from '../rows.ts';
import type { NamedEpoch } from './claim.ts';
import { promotedText } from './newer-primary.ts';

const PROMOTION_KEY = 'local/replication/performance/promotion';

export type Loss =
  | { readonly kind: 'nothing' }
  /** The writes of a whole epoch. */
  | { readonly kind: 'epoch'; readonly newer: NamedEpoch }
  /** The last writes of the former primary. `ms` is undefined when the age of the data is unknown. */
  | { readonly kind: 'latest'; readonly ms: number | undefined };

export type Promotion = {
  /** Unix time in ms. */
  readonly time: number;
  readonly epoch: number;
  readonly isForced: boolean;
  readonly loss: Loss;
  /** `memberId` of the newest primary before this one; '' when unknown. */
  readonly formerMemberId: string;
  /** That primary has followed this one, so its unreplicated writes are in a stranded set. */
  readonly hasRejoined: boolean;
};

export function loadPromotion(tx: ReadTx): Promise<Promotion | undefined> {
  return getJson<Promotion>(tx, PROMOTION_KEY);
}

export function storePromotion(tx: Tx, promotion: Promotion | undefined): void {
  if (promotion === undefined) tx.delete(PROMOTION_KEY);
  else putJson(tx, PROMOTION_KEY, promotion);
}

export function recordRejoin(store: Store): Promise<void> {
  return store.transact(async (tx) => {
    const promotion = await loadPromotion(tx);
    if (promotion?.hasRejoined === false) storePromotion(tx, { ...promotion, hasRejoined: true });
  });
}

/** Whether only the former primary knows what the promotion has lost. */
export function awaitsFormerPrimary(promotion: Promotion | undefined): boolean {
  return promotion !== undefined && promotion.loss.kind !== 'nothing' && !promotion.hasRejoined;
}

/** Whether a secondary at `position` has every write of a primary that stopped at `stoppedAt`. */
export function hasReached(position: WalPoint | undefined, stoppedAt: WalPoint | undefined): boolean {
  if (position === undefined || stoppedAt === undefined) return false;
  return compareEpochs(position.epoch, stoppedAt.epoch) === 0 && position.index >= stoppedAt.index;
}

export function lossText(loss: Loss): string {
  const kept = 'They are kept as a stranded set when that cluster follows this one.';
  switch (loss.kind) {
    case 'nothing':
      return 'No shared write is missing: the former primary has stopped writing, and this cluster has all its writes. This assumes that no other cluster was promoted since.';
    case 'epoch':
      return `Shared writes are missing: ${promotedText(loss.newer)}, and this cluster has not followed it. ${kept}`;
    case 'latest': {
      const since =
        loss.ms === undefined
          ? 'Its latest shared writes'
          : `Its shared writes of the last ${durationText(loss.ms)}`;
      return `The former primary was not seen to stop writing. ${since} may be missing, and so may those that it accepts until it is fenced. ${kept}`;
    }
  }
}
