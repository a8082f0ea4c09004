/**
 * Grace after a crash failover. A renewal in the loss window is lost, and during the outage no holder could renew. So a
 * renewable secret gets back the time that it had left when the window began, up to a bound. It never outlives its lease by
 * more than the outage. A promotion writes one row, whatever the number of leases. Tokens get no grace (R26).
 */
import { getFrozenJson, putJson } from '../barrier/json-entry.ts';
import type { Tx } from '../barrier/store.ts';
import { findMount } from '../mounts/table.ts';
import { leaseKey } from '../tokens/keys.ts';
import type { Lease, LeaseRow } from './lease.ts';

/** Times are ms since 1970. */
export type Grace = {
  /** The loss window: from the last moment at which this cluster had everything, to its promotion. */
  readonly from: number;
  readonly to: number;
  readonly outageMs: number;
  /** No grace lasts beyond this. */
  readonly until: number;
};

const GRACE_KEY = 'local/lease/grace';

/** A second failover during a grace extends it. */
export async function beginGrace(tx: Tx, from: number, now: number, graceMsMax: number): Promise<void> {
  if (graceMsMax === 0 || from >= now) return;
  const earlier = await graceAt(tx, from);
  const outageMs = now - from + (earlier?.outageMs ?? 0);
  const grace: Grace = {
    from: earlier?.from ?? from,
    to: now,
    outageMs,
    until: now + Math.min(outageMs, graceMsMax),
  };
  putJson(tx, GRACE_KEY, grace);
}

export function endGrace(tx: Tx): void {
  tx.delete(GRACE_KEY);
}

/** The grace that runs at `now`. */
export async function graceAt(tx: Tx, now: number): Promise<Grace | undefined> {
  const grace = await getFrozenJson<Grace>(tx, GRACE_KEY);
  return grace !== undefined && now < grace.until ? grace : undefined;
}

/** When the grace of a lease ends; undefined when it has none, or none any more. */
export async function graceEnd(
  tx: Tx,
  lease: Lease | LeaseRow | undefined,
  now: number,
): Promise<number | undefined> {
  // A lease has attempts from the moment at which its revocation is ordered.
  if (lease?.kind !== 'secret' || !lease.renewable || lease.attempts !== undefined) return undefined;
  const grace = await graceAt(tx, now);
  if (grace === undefined || lease.expireTime <= grace.from) return undefined;
  if ((lease.lastRenewal ?? lease.issueTime) >= grace.to) return undefined;
  const maxTtlMs = lease.maxTtlMs || (await findMount(tx, lease.path))?.mount.config.maxLeaseTtlMs;
  const end = Math.min(
    lease.expireTime + grace.outageMs,
    grace.until,
    // No renewal could have gone beyond these.
    maxTtlMs ? lease.issueTime + maxTtlMs : grace.until,
    lease.tokenExpireTime ?? grace.until,
  );
  return end > Math.max(now, lease.expireTime) ? end : undefined;
}

export async function graceEndOf(tx: Tx, leaseId: string, now: number): Promise<number | undefined> {
  return graceEnd(tx, await getFrozenJson<LeaseRow>(tx, leaseKey(leaseId)), now);
}
