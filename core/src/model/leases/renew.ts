/**
 * Renewal of tokens and leases. Nothing here extends an expiry beyond the issue time plus the maximum TTL (guarantee R26 in
 * docs/internals/guarantees.md). After an automatic failover, the new primary assumes that each lease was renewed once more for
 * its last duration. A renewal that this would not make up for is "unassumable", and is marked so that it waits for the DR
 * secondary.
 */

import { sameJson } from '../../base/json.ts';
import { badRequest } from '../../base/refusal.ts';
import { nowFor } from '../../base/steady-clock.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Json } from '../logical/request.ts';
import {
  lastDurationMs,
  lifetimeOfToken,
  markIfUnassumable,
  putRenewedToken,
} from '../tokens/assumed-renewal.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { storedTokenById } from '../tokens/lookup.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { calculateTtl, type TtlLimits } from '../tokens/ttl.ts';
import { lifetimeOfLease } from './assumed-renewal.ts';
import { leaseAfterFailover } from './grace.ts';
import { putSecretLease, renewalRefusal, type SecretLease } from './lease.ts';
import { getLease, storedLease } from './lookup.ts';

export type TokenRenewal = {
  /** The requested increment; 0 repeats the previous duration. */
  readonly incrementMs: number;
  /** The limits of the auth mount that issued the token. */
  readonly limits: TtlLimits;
  /** The current settings of the token's user or role, 0 where it has none. If absent, those at the token's creation apply. */
  readonly ttlMs?: number;
  readonly maxTtlMs?: number;
  readonly periodMs?: number;
  readonly explicitMaxTtlMs?: number;
  /** Absent: as before. */
  readonly internal?: Json;
};

/** Renews a live service token. Refusal 400 with Vault's reason when it may not be. */
export async function renewToken(
  tx: Tx,
  deps: TokenDeps,
  entry: TokenEntry,
  renewal: TokenRenewal,
): Promise<{ readonly entry: TokenEntry; readonly ttlMs: number; readonly warnings: readonly string[] }> {
  if (entry.type === 'batch') throw badRequest('batch tokens cannot be renewed');
  tx.afterCommit(stopwatch(deps.env, 'vault.expire.renew-token'));
  const now = deps.env.clock.now();
  const stored = await storedTokenById(tx, deps, entry.id);
  if (stored === undefined) throw badRequest('token not found');
  // The root token of init has no lease at all, so Vault does not find one.
  if (stored.path === 'auth/token/root') throw badRequest('invalid lease ID');
  if (stored.expireTime === undefined || !stored.renewable) throw badRequest('lease is not renewable');
  const { ttlMs, expireTime, warnings } = calculateTtl(
    renewal.limits,
    {
      incrementMs: renewal.incrementMs,
      backendTtlMs:
        renewal.ttlMs ?? lastDurationMs(stored.creationTtlMs, stored.lastRenewalTime, stored.expireTime),
      backendMaxTtlMs: renewal.maxTtlMs ?? stored.maxTtlMs ?? 0,
      explicitMaxTtlMs: renewal.explicitMaxTtlMs ?? stored.explicitMaxTtlMs,
      periodMs: renewal.periodMs ?? stored.periodMs,
      startTime: startOf(deps, stored.creationTime, now),
    },
    now,
  );
  const { internal, maxTtlMs = stored.maxTtlMs ?? 0 } = renewal;
  const isOtherMax = maxTtlMs !== (stored.maxTtlMs ?? 0);
  const changes = { ...(internal && { internal }), ...(isOtherMax && { maxTtlMs }) };
  const renewed: TokenEntry = { ...stored, expireTime, lastRenewalTime: now, ...changes };
  putRenewedToken(tx, renewed, stored);
  const changesMore =
    stored.numUses > 0 ||
    isRaised(stored.maxTtlMs ?? 0, maxTtlMs, renewal) ||
    !sameJson(renewed.internal, stored.internal);
  const lifetime = changesMore ? undefined : await lifetimeOfToken(tx, stored);
  markIfUnassumable(tx, lifetime, { time: now, expireTime }, renewal.limits.maxTtlMs);
  return { entry: renewed, ttlMs, warnings };
}

export type SecretRenewal = Pick<TokenRenewal, 'incrementMs' | 'limits' | 'ttlMs' | 'maxTtlMs'>;

/** `ttlMs` is the granted duration, which the response gives however long the renewal takes. */
export type RenewedLease = {
  readonly lease: SecretLease;
  readonly ttlMs: number;
  readonly warnings: readonly string[];
};

/** The lease as a renewal leaves it, not stored yet. Refusal 400 with Vault's reason when it may not be renewed. */
export async function renewedLease(
  tx: ReadTx,
  deps: TokenDeps,
  id: string,
  { incrementMs, limits, ttlMs, maxTtlMs }: SecretRenewal,
): Promise<RenewedLease & { readonly before: SecretLease }> {
  const now = deps.env.clock.now();
  const lease = await storedLease(tx, id);
  const current = await (lease ? leaseAfterFailover(tx, lease, now, deps) : getLease(tx, deps, id));
  const refusal = current === undefined ? 'lease not found' : renewalRefusal(current, now);
  if (refusal !== undefined) throw badRequest(refusal);
  if (lease === undefined) throw badRequest('tokens cannot be renewed through this endpoint');
  // Its token was revoked, and the job has not reached this lease yet.
  if (lease.tokenId !== '' && (await storedTokenById(tx, deps, lease.tokenId)) === undefined) {
    throw badRequest('lease not found');
  }
  const {
    ttlMs: grantedMs,
    expireTime,
    warnings,
  } = calculateTtl(
    limits,
    {
      incrementMs,
      backendTtlMs: ttlMs ?? lastDurationMs(lease.ttlMs, lease.lastRenewal, lease.expireTime),
      backendMaxTtlMs: maxTtlMs ?? lease.maxTtlMs,
      explicitMaxTtlMs: 0,
      periodMs: 0,
      startTime: startOf(deps, lease.issueTime, now),
    },
    now,
  );
  const capped = Math.min(expireTime, lease.tokenExpireTime ?? expireTime);
  if (capped <= now) throw badRequest('cannot renew lease, no valid associated token');
  return {
    lease: { ...lease, expireTime: capped, lastRenewal: now },
    before: lease,
    ttlMs: capped < expireTime ? capped - now : grantedMs,
    warnings,
  };
}

/** Stores the intent before an engine extends the secret. Refusal 400 when the lease has been revoked since it was read. */
export async function intendRenewal(tx: Tx, { id, expireTime }: SecretLease): Promise<void> {
  const lease = await storedLease(tx, id);
  if (lease === undefined) throw badRequest('lease not found');
  if (lease.revoked) throw badRequest('lease expired');
  putSecretLease(tx, { ...lease, renewingUntil: expireTime }, lease);
}

/**
 * Renews a secret's lease. `applied` is the renewal that its engine has performed: the lease ends no later. Refusal 400 with
 * Vault's reason if it may not be renewed.
 */
export async function renewLease(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  renewal: SecretRenewal,
  applied?: RenewedLease,
): Promise<RenewedLease> {
  tx.afterCommit(stopwatch(deps.env, 'vault.expire.renew'));
  const current = await renewedLease(tx, deps, id, renewal);
  const { lease, ttlMs, warnings } =
    applied !== undefined && applied.lease.expireTime < current.lease.expireTime ? applied : current;
  const { renewingUntil: _renewingUntil, ...rest } = current.lease;
  const { maxTtlMs = rest.maxTtlMs } = renewal;
  const renewed: SecretLease = {
    ...rest,
    maxTtlMs,
    expireTime: lease.expireTime,
    lastRenewal: lease.lastRenewal,
  };
  putSecretLease(tx, renewed, current.before);
  const granted = { time: lease.lastRenewal ?? 0, expireTime: lease.expireTime };
  const lifetime = isRaised(rest.maxTtlMs, maxTtlMs, renewal)
    ? undefined
    : await lifetimeOfLease(tx, current.before);
  markIfUnassumable(tx, lifetime, granted, renewal.limits.maxTtlMs);
  return { lease: renewed, ttlMs, warnings };
}

/**
 * Whether a role's maximum TTL (0 for none) was raised. A renewal stores the current one, because it also limits an assumed
 * renewal.
 */
function isRaised(beforeMs: number, afterMs: number, { limits }: Pick<TokenRenewal, 'limits'>): boolean {
  return beforeMs > 0 && Math.min(afterMs || limits.maxTtlMs, limits.maxTtlMs) > beforeMs;
}

/**
 * If the clock has been set back past the start, the start is derived from the age. Otherwise the maximum TTL would grow by that
 * jump.
 */
function startOf({ env }: TokenDeps, time: number, now: number): number {
  return time <= now || env.clock.stepBack?.() === undefined ? time : now - (nowFor(env.clock, time) - time);
}
