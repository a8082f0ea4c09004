/** What this secondary knows of the cluster that serves: alive, silent, or gone from its post. Pure. */
import type { DrStatus } from './facts.ts';

/** A primary says something every second. A link may stand for a while when nobody is at its other end any more. */
const SILENT_SECONDS = 5;

export type Contact =
  /** It was heard a moment ago, over a link that stands. */
  | { readonly kind: 'alive'; readonly secondsAgo: number }
  /** `time` is RFC 3339. */
  | { readonly kind: 'silent'; readonly time: string; readonly secondsAgo: number }
  /** It answers, and does not count this cluster among its secondaries any more. */
  | { readonly kind: 'revoked' }
  /** This cluster has not heard it since it was started. */
  | { readonly kind: 'never' }
  /** It was demoted or sealed in good order. */
  | { readonly kind: 'demoted' }
  /** Another cluster took the place of this one, or of its primary. */
  | { readonly kind: 'replaced' }
  /** This cluster was given no primary. */
  | { readonly kind: 'none' };

/** @param now the server's clock, for releases that do not count the seconds themselves. */
export function contactOf(dr: DrStatus, now: number): Contact {
  if (dr.role === 'replaced') return { kind: 'replaced' };
  if (dr.role === 'idle') return { kind: 'none' };
  // The source of a warm standby may serve while updates have stopped.
  const isHeard = dr.source?.serves ?? dr.connectionState === 'ready';
  if (!isHeard && (dr.linkRefusal === 'revoked' || dr.linkRefusal === 'replaced'))
    return { kind: dr.linkRefusal };
  if (!isHeard && dr.primarySealed) return { kind: 'demoted' };
  const time = dr.lastContact;
  const secondsAgo =
    dr.secondsSinceContact ??
    (time === undefined ? Number.NaN : Math.max(0, (now - Date.parse(time)) / 1000));
  if (time === undefined || Number.isNaN(secondsAgo)) return { kind: 'never' };
  return isHeard && secondsAgo < SILENT_SECONDS
    ? { kind: 'alive', secondsAgo }
    : { kind: 'silent', time, secondsAgo };
}
