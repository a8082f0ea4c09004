/**
 * The grace period of leases after an unplanned failover. The loss window is the time before the crash whose writes were not
 * replicated. A renewal in it is lost, and no client could renew during the outage. So a renewable secret gets back the time that
 * it had left when the window began, less a reserve for its revocation. It therefore never outlives its lease by more than the
 * outage.
 */

import { getFrozenJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { IssuerDeps } from '../tokens/deps.ts';
import { extendedExpiryUnderGrace, graceAt, tokenAfterFailover } from '../tokens/grace.ts';
import { leaseKey, tokenKey } from '../tokens/keys.ts';
import type { AfterFailover, Stored, TokenEntry } from '../tokens/token.ts';
import { leaseAsAssumed } from './assumed-renewal.ts';
import { type LeaseRow, mountOfLease, type SecretLease } from './lease.ts';

/** The least reserve for a revocation. The loss window may begin one heartbeat before the crash. */
const RESERVE_MS_MIN = 1000;
/** The greatest reserve. A database drops some hundred users in this time. */
const RESERVE_MS_MAX = 5000;

/** Returns the reserve for a lease that had `leftMs` left. A short lease keeps most of that time. */
function reserveMs(leftMs: number): number {
  return Math.min(RESERVE_MS_MAX, RESERVE_MS_MIN + Math.floor(leftMs / 4));
}

export async function leaseAfterFailover(
  tx: ReadTx,
  stored: Stored<SecretLease>,
  now: number,
  deps?: IssuerDeps,
): Promise<AfterFailover<SecretLease>> {
  // A lease has `attempts` once its revocation has been requested.
  if (!stored.renewable || stored.attempts !== undefined) return stored;
  const lease = await leaseAsAssumed(tx, stored, now, deps);
  let graceEnd = lease !== stored && lease.expireTime > now ? lease.expireTime : undefined;
  const grace = await graceAt(tx, now);
  if (grace !== undefined) {
    const maxTtlMs = lease.maxTtlMs || (await mountOfLease(tx, lease))?.config.maxLeaseTtlMs;
    const { issueTime, expireTime, lastRenewal: renewed = issueTime, tokenExpireTime = grace.until } = lease;
    const latest = expireTime + grace.outageMs - reserveMs(expireTime - grace.from);
    const limit = Math.min(maxTtlMs ? issueTime + maxTtlMs : grace.until, tokenExpireTime, latest);
    graceEnd = extendedExpiryUnderGrace(grace, { renewed, expireTime, limit }, now) ?? graceEnd;
  }
  return graceEnd === undefined ? lease : { ...lease, graceEnd };
}

/** Returns until when a failover keeps a lease alive beyond its row of the expiry index, or undefined if it does not. */
export async function graceEndOf(
  tx: ReadTx,
  leaseId: string,
  now: number,
  deps: IssuerDeps,
): Promise<number | undefined> {
  const row = await getFrozenJson<LeaseRow>(tx, leaseKey(leaseId));
  if (row?.kind === 'secret') return (await leaseAfterFailover(tx, row, now, deps)).graceEnd;
  const token = row && (await getFrozenJson<TokenEntry>(tx, tokenKey(row.tokenId)));
  return token && (await tokenAfterFailover(tx, token, now, deps)).graceEnd;
}
