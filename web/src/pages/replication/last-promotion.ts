/** Describes this cluster's last promotion, and the writes that it lost. Pure. */
import type { Promotion } from '../../cluster/facts.ts';
import { countedText, numberText, utcText } from '../../components/time.ts';

export function promotionText(promotion: Promotion | undefined): string {
  if (promotion === undefined) return 'none';
  const { time, planned, forced, last_index, source } = promotion;
  if (source) return `${utcText(time)}. ${source.summary}`;
  const kind = planned ? 'planned' : forced ? 'forced' : 'unplanned';
  return `${utcText(time)}, ${kind}, at index ${numberText(last_index)}. ${costText(promotion)}`;
}

/**
 * Describes the writes that a promotion lost. Only the former primary knows the writes that it had not announced, so a count of 0
 * means little before it rejoins.
 */
export function costText(promotion: Promotion): string {
  const { planned, known_lost_records: lost, stranded_records: stranded } = promotion;
  if (planned || stranded === 0) return 'No data was lost.';
  if (stranded === undefined)
    return `Data loss is unknown until the former primary is back${lost ? `, at least ${countedText(lost, 'write')}` : ''}.`;
  return promotion.stranded_records_kept === 0
    ? `The former primary is back. It had ${countedText(stranded, 'write')} that this cluster lacked, since dropped.`
    : `The former primary is back, and has ${countedText(stranded, 'write')} that this cluster lacks.`;
}
