/** Renewing tokens and leases. Nothing here ever moves an end behind the start plus the maximum (R26). */

import { EMPTY } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { nowFor } from '../../base/steady-clock.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { authLeaseId, leaseExpiryKey, tokenKey } from '../tokens/keys.ts';
import { lookupTokenById } from '../tokens/lookup.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { calculateTtl, type TtlLimits } from '../tokens/ttl.ts';
import { graceEnd } from './grace.ts';
import { getLease, putSecretLease, renewalRefusal, type SecretLease } from './lease.ts';

export type TokenRenewal = {
  /** What the client asks for; 0 asks for as long as the last time. */
  readonly incrementMs: number;
  /** Of the mount the login came through. */
  readonly limits: TtlLimits;
  /** What the user or role of the token says now, 0 where it says nothing; absent: as the token was made. */
  readonly ttlMs?: number;
  readonly maxTtlMs?: number;
  readonly periodMs?: number;
  readonly explicitMaxTtlMs?: number;
};

/** Renews a live service token. Refusal 400 with Vault's reason when it may not be. */
export async function renewToken(
  tx: Tx,
  deps: TokenDeps,
  entry: TokenEntry,
  renewal: TokenRenewal,
): Promise<{ readonly entry: TokenEntry; readonly warnings: readonly string[] }> {
  if (entry.type === 'batch') throw badRequest('batch tokens cannot be renewed');
  tx.afterCommit(stopwatch(deps.env, 'vault.expire.renew-token'));
  const now = deps.env.clock.now();
  const stored = await lookupTokenById(tx, deps, entry.id);
  if (stored === undefined) throw badRequest('token not found');
  // The root token of init has no lease at all, so Vault does not find one.
  if (stored.path === 'auth/token/root') throw badRequest('invalid lease ID');
  if (stored.expireTime === undefined || !stored.renewable) throw badRequest('lease is not renewable');
  const { expireTime, warnings } = calculateTtl(
    renewal.limits,
    {
      incrementMs: renewal.incrementMs,
      backendTtlMs: renewal.ttlMs ?? lastTtl(stored.creationTtlMs, stored.lastRenewalTime, stored.expireTime),
      backendMaxTtlMs: renewal.maxTtlMs ?? stored.maxTtlMs ?? 0,
      explicitMaxTtlMs: renewal.explicitMaxTtlMs ?? stored.explicitMaxTtlMs,
      periodMs: renewal.periodMs ?? stored.periodMs,
      startTime: startOf(deps, stored.creationTime, now),
    },
    now,
  );
  const renewed: TokenEntry = { ...stored, expireTime, lastRenewalTime: now };
  tx.delete(leaseExpiryKey(stored.expireTime, authLeaseId(stored)));
  tx.put(leaseExpiryKey(expireTime, authLeaseId(stored)), EMPTY);
  putJson(tx, tokenKey(stored.id), renewed);
  return { entry: renewed, warnings };
}

export type SecretRenewal = Pick<TokenRenewal, 'incrementMs' | 'limits' | 'ttlMs' | 'maxTtlMs'>;

/** The lease as a renewal leaves it, not stored yet. Refusal 400 with Vault's reason when it may not be renewed. */
export async function renewedLease(
  tx: ReadTx,
  deps: TokenDeps,
  id: string,
  { incrementMs, limits, ttlMs, maxTtlMs }: SecretRenewal,
): Promise<{
  readonly lease: SecretLease;
  readonly before: SecretLease;
  readonly warnings: readonly string[];
}> {
  const now = deps.env.clock.now();
  const lease = await getLease(tx, deps, id);
  const refusal = renewalRefusal(lease, now, await graceEnd(tx, lease, now));
  if (lease === undefined || refusal !== undefined) throw badRequest(refusal ?? 'lease not found');
  if (lease.kind === 'auth') throw badRequest('tokens cannot be renewed through this endpoint');
  // Its token was revoked and the job has not come to it yet.
  if (lease.tokenId !== '' && (await lookupTokenById(tx, deps, lease.tokenId)) === undefined) {
    throw badRequest('lease not found');
  }
  const { expireTime, warnings } = calculateTtl(
    limits,
    {
      incrementMs,
      backendTtlMs: ttlMs ?? lastTtl(lease.ttlMs, lease.lastRenewal, lease.expireTime),
      backendMaxTtlMs: maxTtlMs ?? lease.maxTtlMs,
      explicitMaxTtlMs: 0,
      periodMs: 0,
      startTime: startOf(deps, lease.issueTime, now),
    },
    now,
  );
  const capped = Math.min(expireTime, lease.tokenExpireTime ?? expireTime);
  if (capped <= now) throw badRequest('cannot renew lease, no valid associated token');
  return { lease: { ...lease, expireTime: capped, lastRenewal: now }, before: lease, warnings };
}

/** Stores the intent before an engine extends the secret. Refusal 400 when the lease has been revoked since it was read. */
export async function intendRenewal(tx: Tx, deps: TokenDeps, { id, expireTime }: SecretLease): Promise<void> {
  const lease = await getLease(tx, deps, id);
  if (lease?.kind !== 'secret') throw badRequest('lease not found');
  if (lease.revoked) throw badRequest('lease expired');
  putSecretLease(tx, { ...lease, renewingUntil: expireTime }, lease);
}

/**
 * Renews a secret's lease. `knownUntil` is what its engine was told, ms since 1970: the lease ends no later. Refusal 400
 * with Vault's reason when it may not be renewed.
 */
export async function renewLease(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  renewal: SecretRenewal,
  knownUntil: number = Number.POSITIVE_INFINITY,
): Promise<{ readonly lease: SecretLease; readonly warnings: readonly string[] }> {
  tx.afterCommit(stopwatch(deps.env, 'vault.expire.renew'));
  const { lease, before, warnings } = await renewedLease(tx, deps, id, renewal);
  const { renewingUntil: _told, ...rest } = lease;
  const renewed: SecretLease = { ...rest, expireTime: Math.min(lease.expireTime, knownUntil) };
  putSecretLease(tx, renewed, before);
  return { lease: renewed, warnings };
}

/** How long the last renewal gave; `made`, the TTL of the making, before there was one. */
function lastTtl(made: number, lastRenewal: number | undefined, expireTime: number): number {
  return lastRenewal === undefined ? made : expireTime - lastRenewal;
}

/** A start that the clock has gone behind counts by its age, or the maximum TTL would grow by that step. */
function startOf({ env }: TokenDeps, time: number, now: number): number {
  return time <= now || env.clock.stepBack?.() === undefined ? time : now - (nowFor(env.clock, time) - time);
}
