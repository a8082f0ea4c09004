/**
 * Applies assumed renewals to the leases of secrets, and stores them for the expiry job. After an automatic failover the new
 * primary may lack a lease's last renewal, so it assumes that one was granted (`tokens/assumed-renewal.ts`).
 */

import { readUnvalidated, transactInBatches } from '../../storage/barrier/bulk.ts';
import { getFrozenJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import {
  assumedRenewal,
  failoversAt,
  type Lifetime,
  lastDurationMs,
  putRenewedToken,
  tokenAsAssumed,
} from '../tokens/assumed-renewal.ts';
import type { IssuerDeps } from '../tokens/deps.ts';
import { leaseKey, tokenKey } from '../tokens/keys.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { type DueLease, type LeaseRow, mountOfLease, putSecretLease, type SecretLease } from './lease.ts';
import { EXPIRED_PER_BATCH_MAX } from './token-cleanup.ts';

/**
 * Returns the times from which a renewal is assumed, or undefined for a lease that cannot be renewed. A lease has `attempts` once
 * its revocation has been requested.
 */
export async function lifetimeOfLease(tx: ReadTx, lease: SecretLease): Promise<Lifetime | undefined> {
  if (!lease.renewable || lease.attempts !== undefined || lease.unconfirmed) return undefined;
  const ofMount = (await mountOfLease(tx, lease))?.config.maxLeaseTtlMs;
  const { issueTime, expireTime, maxTtlMs, tokenExpireTime = Number.POSITIVE_INFINITY } = lease;
  return {
    expireTime,
    durationMs: lastDurationMs(lease.ttlMs, lease.lastRenewal, expireTime),
    limit: (ofSystem) =>
      Math.min(
        issueTime + Math.min(maxTtlMs || Number.POSITIVE_INFINITY, ofMount || ofSystem),
        tokenExpireTime,
      ),
  };
}

/** The lease with the renewal that is assumed for it, or else `lease` itself. */
export async function leaseAsAssumed(
  tx: ReadTx,
  lease: SecretLease,
  now: number,
  { issuers }: IssuerDeps = {},
): Promise<SecretLease> {
  const failovers = await failoversAt(tx, now);
  const lifetime = failovers.length === 0 ? undefined : await lifetimeOfLease(tx, lease);
  const assumed = lifetime && assumedRenewal(failovers, lifetime);
  if (assumed === undefined) return lease;
  const mount = await mountOfLease(tx, lease);
  if (mount !== undefined && (await issuers?.refuseLease(tx, mount, lease.internal))) return lease;
  return { ...lease, expireTime: assumed.expireTime, lastRenewal: assumed.time };
}

/** Stores the assumed renewals among `due`, so that the expiry job sees each only once. Returns the other leases. */
export async function storeAssumed(
  store: Store,
  due: readonly DueLease[],
  now: number,
  deps: IssuerDeps,
): Promise<readonly DueLease[]> {
  if (due.length === 0 || (await store.read((tx) => failoversAt(tx, now))).length === 0) return due;
  const extended = new Set<DueLease>();
  for (let at = 0; at < due.length; at += EXPIRED_PER_BATCH_MAX) {
    const page = due.slice(at, at + EXPIRED_PER_BATCH_MAX);
    const writes = await readUnvalidated(store, (tx) =>
      Promise.all(page.map(({ id }) => writeOf(tx, id, now, deps))),
    );
    for (const [n, lease] of page.entries()) if (writes[n] !== undefined) extended.add(lease);
  }
  await transactInBatches(store, [...extended], EXPIRED_PER_BATCH_MAX, async (tx, batch) => {
    for (const write of await Promise.all(batch.map(({ id }) => writeOf(tx, id, now, deps)))) write?.(tx);
    return batch.length;
  });
  return due.filter((lease) => !extended.has(lease));
}

/** Returns a function that stores the assumed renewal of a lease. Undefined if it has none. */
async function writeOf(
  tx: ReadTx,
  id: string,
  now: number,
  deps: IssuerDeps,
): Promise<((tx: Tx) => void) | undefined> {
  const row = await getFrozenJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind === 'secret') {
    const renewed = await leaseAsAssumed(tx, row, now, deps);
    return renewed === row ? undefined : (to) => putSecretLease(to, renewed, row);
  }
  const token = row && (await getFrozenJson<TokenEntry>(tx, tokenKey(row.tokenId)));
  if (token === undefined) return undefined;
  const renewed = await tokenAsAssumed(tx, token, now, deps);
  return renewed === token ? undefined : (to) => putRenewedToken(to, renewed, token);
}
