/**
 * With automatic failover, a primary acknowledges a renewal that its DR secondary may lack. The promoted cluster makes up for that:
 * it assumes that each renewable token and lease was renewed once more, for its last duration, at the last moment at which the
 * former primary can have served, unless its user or role would refuse that. That is one row, whatever the number of tokens
 * (docs/decisions/0154-assumed-renewals.md).
 *
 * Invariant
 *   R58  A renewal ends no later than the one that would be assumed in its place, or else it writes `UNASSUMABLE_KEY`, and waits
 *        for the secondary.
 */

import { EMPTY } from '../../base/bytes.ts';
import { namespacePath } from '../../base/namespace.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Feature } from '../../storage/ledger/features.ts';
import { findMountInCluster } from '../mounts/table.ts';
import type { IssuerDeps } from './deps.ts';
import { authLeaseId, leaseExpiryKey, tokenKey } from './keys.ts';
import type { Stored, TokenEntry } from './token.ts';

/** The feature flag that guarantees that every node that could be promoted implements assumed renewals. */
export const ASSUMED_RENEWALS_FEATURE: Feature = 'local-assumed-renewals';
/**
 * A key with an empty value. Writing it marks the WAL entry of a renewal that a promotion would not make up for, so that it waits
 * for the secondary.
 */
export const UNASSUMABLE_KEY = 'local/lease/unassumable-renewal';
const FAILOVERS_KEY = 'local/lease/assumed-renewals';

/** Vault's default maximum TTL. It bounds how long a failover is remembered. */
const DURATION_MS_MAX = 768 * 3_600_000;
/** A TTL is capped in whole seconds, so near its maximum a renewal may end this much earlier than the one before. */
const ROUNDING_MS = 1000;

/** Times are ms since 1970. */
export type Failover = {
  /** The time of the last WAL entry that arrived. What had expired by then was not renewed afterwards. */
  readonly from: number;
  readonly servedUntil: number;
  /** The system's longest TTL. */
  readonly maxTtlMs: number;
};

/** The lifetime of a token or lease. `durationMs` is what it was granted last, and no renewal goes beyond `limit`. */
export type Lifetime = {
  readonly expireTime: number;
  readonly durationMs: number;
  limit(systemMaxTtlMs: number): number;
};

export type AssumedRenewal = { readonly time: number; readonly expireTime: number };

/** Records a failover, in the commit of its promotion. */
export async function assumeRenewals(tx: Tx, failover: Failover, now: number): Promise<void> {
  putJson(tx, FAILOVERS_KEY, [...(await failoversAt(tx, now)), failover]);
}

/**
 * Returns the recorded failovers, oldest first. It leaves out old ones, and those dated far in the future by a wrong clock, which
 * would extend every token by that much.
 */
export async function failoversAt(tx: ReadTx, now: number): Promise<readonly Failover[]> {
  const all = (await getFrozenJson<readonly Failover[]>(tx, FAILOVERS_KEY)) ?? [];
  return all.filter(
    ({ servedUntil }) => now < servedUntil + DURATION_MS_MAX && !isFarFuture(servedUntil, now),
  );
}

/** Returns the renewal that `failovers` assume for a token or lease. Undefined unless one of them extends its lifetime. */
export function assumedRenewal(
  failovers: readonly Failover[],
  lifetime: Lifetime,
): AssumedRenewal | undefined {
  let assumed: AssumedRenewal | undefined;
  for (const { from, servedUntil: time, maxTtlMs } of failovers) {
    const before = assumed?.expireTime ?? lifetime.expireTime;
    const expireTime = renewedEnd(lifetime, time, maxTtlMs);
    if (before > from && expireTime > before) assumed = { time, expireTime };
  }
  return assumed;
}

/**
 * Writes `UNASSUMABLE_KEY` if a promotion would not make up for this renewal. Call it in the renewal's transaction. Pass no
 * `lifetime` if the renewal changes more than the expiry time. `maxTtlMs` is the mount's.
 */
export function markIfUnassumable(
  tx: Tx,
  lifetime: Lifetime | undefined,
  { time, expireTime }: AssumedRenewal,
  maxTtlMs: number,
): void {
  const isAssumable =
    lifetime !== undefined &&
    // Nothing is assumed for what has expired by the time of a WAL entry, such as one in the same commit.
    lifetime.expireTime > time + ROUNDING_MS &&
    expireTime > lifetime.expireTime - ROUNDING_MS &&
    expireTime <= renewedEnd(lifetime, time, maxTtlMs);
  if (!isAssumable) markUnassumable(tx);
}

export function markUnassumable(tx: Tx): void {
  tx.put(UNASSUMABLE_KEY, EMPTY);
}

/** The duration that the last renewal granted; `createdMs` if there was none. */
export function lastDurationMs(
  createdMs: number,
  lastRenewal: number | undefined,
  expireTime: number,
): number {
  return lastRenewal === undefined ? createdMs : expireTime - lastRenewal;
}

/** Returns the lifetime of a token. Undefined if it cannot be renewed. */
export async function lifetimeOfToken(tx: ReadTx, token: TokenEntry): Promise<Lifetime | undefined> {
  const { creationTime, expireTime } = token;
  if (expireTime === undefined || !token.renewable) return undefined;
  const maxTtlAt = async (path: string) => (await findMountInCluster(tx, path))?.mount.config.maxLeaseTtlMs;
  const ofMount =
    (await maxTtlAt(token.path)) || (await maxTtlAt(`${namespacePath(token.namespace)}auth/token/`));
  return {
    expireTime,
    durationMs: lastDurationMs(token.creationTtlMs, token.lastRenewalTime, expireTime),
    limit(ofSystem) {
      const unlessPeriodic = token.periodMs > 0 ? [] : [token.maxTtlMs ?? 0, ofMount || ofSystem];
      return creationTime + Math.min(...[token.explicitMaxTtlMs, ...unlessPeriodic].filter((ms) => ms > 0));
    },
  };
}

/** The token with the renewal that is assumed for it, or else `token` itself. */
export async function tokenAsAssumed(
  tx: ReadTx,
  token: TokenEntry,
  now: number,
  { issuers }: IssuerDeps = {},
): Promise<TokenEntry> {
  const failovers = token.renewable ? await failoversAt(tx, now) : [];
  const lifetime = failovers.length === 0 ? undefined : await lifetimeOfToken(tx, token);
  const assumed = lifetime && assumedRenewal(failovers, lifetime);
  if (assumed === undefined || (await issuers?.refuseToken(tx, token))) return token;
  return { ...token, expireTime: assumed.expireTime, lastRenewalTime: assumed.time };
}

/** Stores a token with another expiry time, and moves its row of the expiry index. */
export function putRenewedToken(tx: Tx, renewed: Stored<TokenEntry>, before: Stored<TokenEntry>): void {
  const id = authLeaseId(before);
  if (before.expireTime !== undefined) tx.delete(leaseExpiryKey(before.expireTime, id));
  if (renewed.expireTime !== undefined) tx.put(leaseExpiryKey(renewed.expireTime, id), EMPTY);
  putJson(tx, tokenKey(before.id), renewed);
}

function renewedEnd({ durationMs, limit }: Lifetime, time: number, maxTtlMs: number): number {
  return Math.min(time + Math.min(durationMs, DURATION_MS_MAX), limit(maxTtlMs));
}
