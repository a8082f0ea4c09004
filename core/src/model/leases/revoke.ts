/** Revokes leases before their expiry. A token is revoked in the transaction; a secret becomes due at once, for the expiry job. */

import { REVOCATION_BULK_ROWS_MAX } from '../../base/limits.ts';
import { withoutErrorList } from '../../base/refusal.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import { scanOnce } from '../../storage/barrier/listing.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { leaseKey, leaseOfTokenKey } from '../tokens/keys.ts';
import { revokeTree } from '../tokens/revoke.ts';
import { deleteSecretLease, type LeaseRow, putSecretLease, type SecretLease } from './lease.ts';
import { storedLease } from './lookup.ts';

/** `ended` if the lease is gone, `due` if its engine has yet to be called, undefined if there is no such lease. */
export type RevokeOutcome = 'ended' | 'due' | undefined;

/**
 * Revokes a lease. Only its engine can revoke a secret, with a call to an external service, so the lease is made due and its
 * attempts are reset. With `force` it is deleted after the next attempt, even if that fails. A secret that is still being created
 * is revoked after that.
 */
export async function revokeLease(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  force = false,
): Promise<RevokeOutcome> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row === undefined) return undefined;
  if (row.kind === 'auth') {
    return (await revokeTree(tx, deps, row.tokenId, REVOCATION_BULK_ROWS_MAX)) ? 'ended' : undefined;
  }
  if (row.unconfirmed) {
    putSecretLease(tx, { ...row, tokenId: '', cancelled: true }, row);
    return 'due';
  }
  return makeDue(tx, deps, row, force);
}

/**
 * Stores the intent of a caller that revokes a secret itself, before its engine is called. The expiry job takes over after
 * `claimMs` if the caller does not finish.
 */
export async function claimRevocation(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  force: boolean,
  claimMs: number,
): Promise<void> {
  await revokeLease(tx, deps, id, force);
  const row = await storedLease(tx, id);
  if (row === undefined || row.unconfirmed) return;
  putSecretLease(tx, { ...row, retryTime: deps.env.clock.now() + claimMs }, row);
}

/** Revokes a secret that has been created, but that no client will receive. */
export async function revokeUndelivered(tx: Tx, deps: TokenDeps, id: string): Promise<void> {
  const row = await storedLease(tx, id);
  if (row === undefined) return;
  const { unconfirmed: _over, cancelled: _known, ...created } = row;
  makeDue(tx, deps, created, false, row);
}

/** Removes the lease of a secret that is revoked, or was never created. */
export async function dropLease(tx: Tx, id: string): Promise<void> {
  const row = await storedLease(tx, id);
  if (row !== undefined) deleteSecretLease(tx, row);
}

/** Stores why the engine could not revoke a secret, for lookups. */
export async function noteRevokeError(tx: Tx, id: string, failure: unknown): Promise<void> {
  const row = await storedLease(tx, id);
  if (row !== undefined) putSecretLease(tx, { ...row, revokeError: revokeErrorOf(failure) }, row);
}

export function revokeErrorOf(failure: unknown): string {
  return failure instanceof Error ? failure.message : 'unknown error';
}

/** Returns the text that lookups show as `revoke_error`, on one line. Engines keep secrets out of their errors. */
export function loggedCause(failure: unknown): string {
  return withoutErrorList(revokeErrorOf(failure)).replace(/\s+/g, ' ');
}

function makeDue(
  tx: Tx,
  deps: TokenDeps,
  row: SecretLease,
  force: boolean,
  before: SecretLease = row,
): RevokeOutcome {
  const now = deps.env.clock.now();
  const { irrevocable: _given, retryTime: _wait, ...rest } = row;
  const due = { ...rest, expireTime: Math.min(row.expireTime, now), tokenId: '', attempts: 0 };
  putSecretLease(tx, { ...due, revoked: true, ...(force && { forced: true as const }) }, before);
  return 'due';
}

/**
 * Makes up to `leasesMax` leases of a revoked token due at once. Returns how many; fewer than the maximum means that none is
 * left.
 */
export async function revokeLeasesOfToken(
  tx: Tx,
  deps: TokenDeps,
  tokenId: string,
  leasesMax: number,
): Promise<number> {
  const prefix = leaseOfTokenKey(tokenId);
  const keys = await scanOnce(tx, prefix, leasesMax);
  await Promise.all(keys.map((key) => revokeLease(tx, deps, key.slice(prefix.length))));
  for (const key of keys) tx.delete(key);
  return keys.length;
}
