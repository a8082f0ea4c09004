import type { Dr } from '../../dr/dr.ts';

/**
 * Returns how long a manual promotion would wait for the primary's write lease to end, whether this cluster granted it or the
 * primary renewed it at the witness. A demoted primary (`contact.sealed`) renews nothing at the witness. Undefined without a
 * write lease.
 */
export function promotionWaitMs({
  grantor,
  witness,
  state,
}: Pick<Dr, 'grantor' | 'witness' | 'state'>): number | undefined {
  const granted = grantor.promotionWaitMs();
  const renewed = state.view().contact?.sealed ? 0 : witness.promotionWaitMs();
  return renewed === 0 ? granted : Math.max(granted ?? 0, renewed);
}
