/** Describes this cluster's last promotion, and the writes that it lost. Pure. */
import type { Promotion } from '../../cluster/facts.ts';
import { countedText, numberText, utcText } from '../../components/time.ts';

export function promotionText(promotion: Promotion | undefined): string {
  if (promotion === undefined) return 'none';
  const { time, planned, forced, lastIndex } = promotion;
  if (promotion.sourceSummary !== undefined) return `${utcText(time)}. ${promotion.sourceSummary}`;
  const kind = planned ? 'planned' : forced ? 'forced' : 'unplanned';
  return `${utcText(time)}, ${kind}, at index ${numberText(lastIndex)}. ${costText(promotion)}`;
}

/**
 * Describes the writes that a promotion lost. Only the former primary knows the writes that it had not announced, so a count of 0
 * means little before it rejoins.
 */
export function costText({ planned, knownLostRecords, strandedRecords, strandedKept }: Promotion): string {
  if (planned || strandedRecords === 0) return 'No data was lost.';
  if (strandedRecords !== undefined && strandedKept === 0) {
    return `The former primary is back. It had ${countedText(strandedRecords, 'write')} that this cluster lacked, since dropped.`;
  }
  if (strandedRecords !== undefined) {
    return `The former primary is back, and has ${countedText(strandedRecords, 'write')} that this cluster lacks.`;
  }
  const least =
    knownLostRecords === undefined || knownLostRecords === 0
      ? ''
      : `, at least ${countedText(knownLostRecords, 'write')}`;
  return `Data loss is unknown until the former primary is back${least}.`;
}
