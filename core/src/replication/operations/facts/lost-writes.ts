/** The acknowledged writes that this primary is known to lack. The result needs no token, so it names no path. Pure. */
import type { LostWrites } from '@holdfast/api/failover';
import type { Promotion } from '../../dr/rows.ts';
import { utc, walEntries } from '../../skeleton/words.ts';
import { isCountPending, reportedStranded, strandedKept } from './former-primary.ts';
import type { DrSnapshot } from './snapshot.ts';

/**
 * Returns the writes that a failover or restore has lost: the stranded sets here and on the secondaries, or `unknown` until the
 * former primary has reported its own. `last` is this cluster's last promotion. Null if nothing is missing, and on a cluster that
 * is not an active primary.
 */
export function lostWritesOf(snapshot: DrSnapshot, last: Promotion | undefined): LostWrites | null {
  const { row, ledger, sessions, stranded } = snapshot;
  if (row.mode !== 'primary' || row.fence !== undefined) return null;
  // The source of a warm standby never rejoins, so its report is final.
  const promotion = last?.epoch.id === ledger.head().epoch.id && last.source === undefined ? last : undefined;
  const former = row.formerly?.primaryClusterName || 'the former primary';
  const reported = promotion && reportedStranded(promotion, row, sessions);
  const stored = promotion && strandedKept(promotion);
  const keepers = [
    { name: 'this cluster', records: stranded.records },
    ...sessions.map(({ id, clusterName, strandedRecords }) => ({
      name: clusterName ?? id,
      records: strandedRecords,
    })),
    // After a restart the stored count applies until the former primary reconnects.
    { name: former, records: reported === undefined ? (stored ?? 0) : 0 },
  ].filter(({ records }) => records > 0);
  const kept = keepers.map(({ name, records }) => `${walEntries(records)} on ${name}`).join(', ');
  const isUnknown = promotion !== undefined && !promotion.planned && (reported ?? stored) === undefined;
  const unknown = isUnknown
    ? unknownText(promotion, whyUnknown(snapshot, promotion, former, row.formerly?.primaryClusterId))
    : '';
  if (kept === '')
    return isUnknown ? { state: 'unknown', records: leastLost(promotion), summary: unknown } : null;
  return {
    state: 'stranded',
    ...(isUnknown && { awaits_former_primary: true }),
    records: keepers.reduce((sum, { records }) => sum + records, 0),
    summary:
      `Writes that a failover or restore rolled back are saved as stranded writes: ${kept}. ${unknown}`.trim(),
  };
}

/** Whether the former primary still keeps writes that `promotion` has lost, or has yet to say so. */
export function isLossOpen({ row, sessions }: DrSnapshot, promotion: Promotion | undefined): boolean {
  if (promotion === undefined || promotion.source !== undefined) return false;
  const kept = reportedStranded(promotion, row, sessions) ?? strandedKept(promotion);
  return kept === undefined ? !promotion.planned : kept > 0;
}

function leastLost(promotion: Promotion): number {
  return promotion.forced ? 0 : promotion.knownLost;
}

function whyUnknown(
  { sessions, row }: DrSnapshot,
  promotion: Promotion,
  former: string,
  formerId: string | undefined,
): string {
  if (sessions.some((one) => one.clusterId === formerId && isCountPending(one, promotion, row)))
    return `: ${former} has rejoined, and has not reported its stranded writes yet`;
  const streaming = sessions.filter(({ phase }) => phase === 'stream');
  const hasRejoined = streaming.some(({ clusterId }) => clusterId === formerId);
  if (hasRejoined && !promotion.formerReturned) return `: ${former} came back without its WAL`;
  if (!hasRejoined && streaming.some(({ clusterName }) => clusterName === former))
    return `: the ${former} that follows this cluster is not the former primary`;
  return ` until ${former} follows this cluster`;
}

function unknownText(promotion: Promotion, why: string): string {
  const least =
    leastLost(promotion) === 0 ? '' : ` At least ${walEntries(leastLost(promotion))} did not arrive.`;
  return `The loss of the promotion at ${utc(promotion.time)} is unknown${why}.${least}`;
}
