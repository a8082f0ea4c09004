/**
 * The grace period of leases after an unplanned failover. The loss window is the time before the crash whose writes were not
 * replicated. A renewal in it is lost, and no client could renew during the outage. So a renewable secret gets back the time that
 * it had left when the window began, less a reserve for its revocation. It therefore never outlives its lease by more than the
 * outage.
 */

import { getFrozenJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { IssuerDeps } from '../tokens/deps.ts';
import {
  type AfterFailover,
  extendedExpiryUnderGrace,
  graceAt,
  tokenAfterFailover,
  tokenGraceEnd,
} from '../tokens/grace.ts';
import { leaseKey, tokenKey } from '../tokens/keys.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { leaseAsAssumed } from './assumed-renewal.ts';
import { type Lease, type LeaseRow, mountOfLease } from './lease.ts';

/** The least reserve for a revocation. The loss window may begin one heartbeat before the crash. */
const RESERVE_MS_MIN = 1000;
/** The greatest reserve. A database drops some hundred users in this time. */
const RESERVE_MS_MAX = 5000;

/** Returns the reserve for a lease that had `leftMs` left. A short lease keeps most of that time. */
function reserveMs(leftMs: number): number {
  return Math.min(RESERVE_MS_MAX, RESERVE_MS_MIN + Math.floor(leftMs / 4));
}

/**
 * Returns until when a failover keeps a lease alive beyond its stored expiry, or undefined if it does not. That is the end of the
 * renewal that the new primary assumes was lost, extended by the grace period.
 */
export async function graceEnd(
  tx: ReadTx,
  lease: Lease | LeaseRow | undefined,
  now: number,
  deps?: IssuerDeps,
): Promise<number | undefined> {
  if (lease?.kind === 'auth')
    return tokenGraceEnd(tx, await getFrozenJson<TokenEntry>(tx, tokenKey(lease.tokenId)), now, deps);
  // A lease has `attempts` once its revocation has been requested.
  if (lease?.kind !== 'secret' || !lease.renewable || lease.attempts !== undefined) return undefined;
  const asAssumed = await leaseAsAssumed(tx, lease, now, deps);
  const assumed = asAssumed !== lease && asAssumed.expireTime > now ? asAssumed.expireTime : undefined;
  const grace = await graceAt(tx, now);
  if (grace === undefined) return assumed;
  const maxTtlMs = lease.maxTtlMs || (await mountOfLease(tx, lease))?.config.maxLeaseTtlMs;
  const {
    issueTime,
    expireTime,
    lastRenewal: renewed = issueTime,
    tokenExpireTime = grace.until,
  } = asAssumed;
  const latest = expireTime + grace.outageMs - reserveMs(expireTime - grace.from);
  const limit = Math.min(maxTtlMs ? issueTime + maxTtlMs : grace.until, tokenExpireTime, latest);
  return extendedExpiryUnderGrace(grace, { renewed, expireTime, limit }, now) ?? assumed;
}

export async function leaseAfterFailover(
  tx: ReadTx,
  stored: Lease,
  now: number,
  deps: IssuerDeps,
): Promise<AfterFailover<Lease>> {
  if (stored.kind === 'secret')
    return {
      assumed: await leaseAsAssumed(tx, stored, now, deps),
      graceEnd: await graceEnd(tx, stored, now, deps),
    };
  const { assumed: token, graceEnd: end } = await tokenAfterFailover(tx, stored.token, now, deps);
  return { assumed: { ...stored, token, expireTime: token.expireTime ?? stored.expireTime }, graceEnd: end };
}

/** Like `graceEnd`, for a lease ID. */
export async function graceEndOf(
  tx: ReadTx,
  leaseId: string,
  now: number,
  deps: IssuerDeps,
): Promise<number | undefined> {
  return graceEnd(tx, await getFrozenJson<LeaseRow>(tx, leaseKey(leaseId)), now, deps);
}
