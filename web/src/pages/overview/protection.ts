/** What the loss of this cluster would take along, by the figures of its secondaries. Pure. */
import type { DrStatus, SecondaryRow } from '../../cluster/facts.ts';
import { countedText, numberText } from '../../components/time.ts';

/** While both sides are compared its index says nothing of what it holds. */
function lagOf(row: SecondaryRow): number | undefined {
  return row.state === 'compare' || row.lagUnknownSince !== undefined ? undefined : row.lagRecords;
}

function connectedLags(dr: DrStatus): readonly (number | undefined)[] {
  return dr.secondaries.filter((row) => row.connected).map(lagOf);
}

export function protectionText(dr: DrStatus | undefined): string {
  if (dr?.mode !== 'primary') {
    return 'If this cluster is lost, no other is ready to take over. A DR secondary keeps a copy that can take its place.';
  }
  const lags = connectedLags(dr);
  if (lags.length === 0) {
    // One that was connected before, maybe before this server started, still has what it got until then.
    return dr.knownSecondaries.length > 0
      ? 'No secondary is connected: new writes exist only on this cluster, and would be lost with it.'
      : 'No secondary is connected: if this cluster is lost, no other is ready to take over.';
  }
  const whole = lags.filter((lag) => lag === 0).length;
  if (whole === 1) return 'One DR secondary is fully caught up.';
  if (whole > 1) return `${numberText(whole)} DR secondaries are fully caught up.`;
  const known = lags.filter((lag) => lag !== undefined);
  if (known.length === 0) return 'A secondary is connected, but has not caught up yet.';
  const least = Math.min(...known);
  return `A DR secondary has everything except the last ${least === 1 ? 'WAL entry' : countedText(least, 'WAL entry', 'WAL entries')}.`;
}

/** Of the secondaries that are connected: how far the others are behind is told beside each of them. */
export function furthestBehindText(dr: DrStatus): string {
  const lags = connectedLags(dr);
  if (lags.length === 0) return 'No secondary is connected';
  const known = lags.filter((lag) => lag !== undefined);
  return known.length < lags.length
    ? 'Not known yet'
    : countedText(Math.max(...known), 'WAL entry', 'WAL entries');
}
