/**
 * The grace period after a crash failover. Clients could not renew during the outage, so renewable leases are extended by its
 * length, up to a limit. It is stored as one row, whatever the number of leases. It covers tokens only if the configuration says
 * so, because a token that had expired works again meanwhile (see guarantee R26). An "assumed renewal" is one that the new
 * primary grants because the failover may have lost it (assumed-renewal.ts).
 */

import { isFarFuture } from '../../base/steady-clock.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { lifetimeOfToken, tokenAsAssumed } from './assumed-renewal.ts';
import type { IssuerDeps } from './deps.ts';
import type { AfterFailover, Stored, TokenEntry } from './token.ts';

/** Times are ms since 1970. */
export type Grace = {
  /** The loss window: from the last moment at which this cluster had everything, to its promotion. */
  readonly from: number;
  readonly to: number;
  readonly outageMs: number;
  /** No grace lasts beyond this. */
  readonly until: number;
  /** The system's longest TTL; absent when tokens get no grace. */
  readonly tokenMaxTtlMs?: number | undefined;
};

const GRACE_KEY = 'local/lease/grace';

/** Starts a grace period for the outage from `from` to `now`. A second failover during a grace period extends it. */
export async function beginGrace(
  tx: Tx,
  from: number,
  now: number,
  graceMsMax: number,
  tokenMaxTtlMs: number | undefined,
): Promise<void> {
  if (graceMsMax === 0 || from >= now) return;
  const earlier = await graceAt(tx, from, now);
  const outageMs = now - from + (earlier?.outageMs ?? 0);
  const grace: Grace = {
    from: earlier?.from ?? from,
    to: now,
    outageMs,
    until: now + Math.min(outageMs, graceMsMax),
    tokenMaxTtlMs,
  };
  putJson(tx, GRACE_KEY, grace);
}

export function endGrace(tx: Tx): void {
  tx.delete(GRACE_KEY);
}

/**
 * Returns the grace period that is running at `time`. One that a wrong clock dated far in the future is ignored, because it would
 * last that much longer.
 */
export async function graceAt(tx: ReadTx, time: number, now: number = time): Promise<Grace | undefined> {
  const grace = await getFrozenJson<Grace>(tx, GRACE_KEY);
  return grace !== undefined && time < grace.until && !isFarFuture(grace.to, now) ? grace : undefined;
}

/** When the grace period of a token or lease ends; undefined if it has none any more. No renewal could have gone beyond `limit`. */
export function extendedExpiryUnderGrace(
  grace: Grace,
  life: { readonly renewed: number; readonly expireTime: number; readonly limit: number },
  now: number,
): number | undefined {
  if (life.expireTime <= grace.from || life.renewed >= grace.to) return undefined;
  const end = Math.min(life.expireTime + grace.outageMs, grace.until, life.limit);
  return end > Math.max(now, life.expireTime) ? end : undefined;
}

export async function tokenAfterFailover(
  tx: ReadTx,
  stored: Stored<TokenEntry>,
  now: number,
  deps?: IssuerDeps,
): Promise<AfterFailover<TokenEntry>> {
  if (stored.expireTime === undefined || !stored.renewable) return stored;
  const token = await tokenAsAssumed(tx, stored, now, deps);
  const { expireTime = stored.expireTime, lastRenewalTime: renewed = token.creationTime } = token;
  let graceEnd = token !== stored && expireTime > now ? expireTime : undefined;
  const grace = await graceAt(tx, now);
  if (grace?.tokenMaxTtlMs !== undefined) {
    const limit = (await lifetimeOfToken(tx, token))?.limit(grace.tokenMaxTtlMs) ?? expireTime;
    graceEnd = extendedExpiryUnderGrace(grace, { renewed, expireTime, limit }, now) ?? graceEnd;
  }
  return graceEnd === undefined ? token : { ...token, graceEnd };
}
