/** The primary's state as seen from this secondary: alive, unreachable, or no longer the primary. Pure. */
import type { DrStatus } from './facts.ts';

/** A primary sends a heartbeat every second. A connection may stay open for a while after its peer has died. */
const SILENT_SECONDS = 5;

export type Contact =
  /** The last contact was moments ago, over an open connection. */
  | { readonly kind: 'alive'; readonly secondsAgo: number }
  /** There was no recent contact. `time` is that of the last one (RFC 3339). */
  | { readonly kind: 'silent'; readonly time: string; readonly secondsAgo: number }
  /** It responds, but no longer counts this cluster among its secondaries. */
  | { readonly kind: 'revoked' }
  /** This cluster has had no contact with it since it started. */
  | { readonly kind: 'never' }
  /** It was demoted or sealed cleanly. */
  | { readonly kind: 'demoted' }
  /** Another cluster has replaced this one, or its primary. */
  | { readonly kind: 'replaced' }
  /** This cluster was given no primary. */
  | { readonly kind: 'none' };

/**
 * Derives the primary's state from this secondary's status. `now` is the server's clock, used only for releases that do not
 * report the seconds since the last contact.
 */
export function contactOf(dr: DrStatus, now: number): Contact {
  if (dr.role === 'replaced') return { kind: 'replaced' };
  if (dr.role === 'idle') return { kind: 'none' };
  // On a warm standby, use whether the Vault or OpenBao source serves: it may do so even though updates from it have stopped.
  const isReachable = dr.source?.serves ?? dr.connection_state === 'ready';
  if (!isReachable && (dr.link_refusal === 'revoked' || dr.link_refusal === 'replaced'))
    return { kind: dr.link_refusal };
  if (!isReachable && dr.primary_sealed) return { kind: 'demoted' };
  const time = dr.last_contact;
  const secondsAgo =
    dr.seconds_since_contact ??
    (time === undefined ? Number.NaN : Math.max(0, (now - Date.parse(time)) / 1000));
  if (time === undefined || Number.isNaN(secondsAgo)) return { kind: 'never' };
  return isReachable && secondsAgo < SILENT_SECONDS
    ? { kind: 'alive', secondsAgo }
    : { kind: 'silent', time, secondsAgo };
}
