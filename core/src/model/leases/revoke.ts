/** Ending leases before their time. A token ends in the transaction; a secret is due at once, for the expiry job. */

import { REVOCATION_BULK_ROWS_MAX } from '../../base/limits.ts';
import { withoutErrorList } from '../../base/refusal.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import { scanOnce } from '../../storage/barrier/listing.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { leaseKey, leaseOfTokenKey } from '../tokens/keys.ts';
import { revokeTree } from '../tokens/revoke.ts';
import { deleteSecretLease, type LeaseRow, putSecretLease, type SecretLease } from './lease.ts';

/** `ended` when it is over, `due` when its engine is asked next, undefined when there is none. */
export type Revoked = 'ended' | 'due' | undefined;

/**
 * Ends a lease. Only its engine can end a secret, and that takes a call to the world: it is made due, with all its
 * attempts again. With `force` it is gone after the next attempt, whatever comes of it. A secret that is still being made
 * is revoked behind that.
 */
export async function revokeLease(tx: Tx, deps: TokenDeps, id: string, force = false): Promise<Revoked> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row === undefined) return undefined;
  if (row.kind === 'auth') {
    return (await revokeTree(tx, deps, row.tokenId, REVOCATION_BULK_ROWS_MAX)) ? 'ended' : undefined;
  }
  if (row.unconfirmed) {
    putSecretLease(tx, { ...row, tokenId: '', cancelled: true }, row);
    return 'due';
  }
  return hasten(tx, deps, row, force);
}

/**
 * The intent of a caller that revokes a secret itself, stored before its engine is asked. The expiry job takes over after
 * `claimMs`, should the caller not come to an end.
 */
export async function claimRevocation(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  force: boolean,
  claimMs: number,
): Promise<void> {
  await revokeLease(tx, deps, id, force);
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind !== 'secret' || row.unconfirmed) return;
  putSecretLease(tx, { ...row, retryTime: deps.env.clock.now() + claimMs }, row);
}

/** Revokes a secret whose making is over: it was made, and nobody gets it. */
export async function revokeMade(tx: Tx, deps: TokenDeps, id: string): Promise<void> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind !== 'secret') return;
  const { unconfirmed: _over, cancelled: _known, ...made } = row;
  hasten(tx, deps, made, false, row);
}

/** Removes the lease of a secret that is gone, or was never made. */
export async function dropLease(tx: Tx, id: string): Promise<void> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind === 'secret') deleteSecretLease(tx, row);
}

/** Keeps why the engine could not revoke a secret, for lookups. */
export async function noteRevokeError(tx: Tx, id: string, failure: unknown): Promise<void> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind === 'secret') putSecretLease(tx, { ...row, revokeError: revokeErrorOf(failure) }, row);
}

export function revokeErrorOf(failure: unknown): string {
  return failure instanceof Error ? failure.message : 'unknown error';
}

/** What lookups show as `revoke_error`, on one line. Engines keep secrets out of their errors. */
export function loggedCause(failure: unknown): string {
  return withoutErrorList(revokeErrorOf(failure)).replace(/\s+/g, ' ');
}

function hasten(
  tx: Tx,
  deps: TokenDeps,
  row: SecretLease,
  force: boolean,
  before: SecretLease = row,
): Revoked {
  const now = deps.env.clock.now();
  const { irrevocable: _given, retryTime: _wait, ...rest } = row;
  const due = { ...rest, expireTime: Math.min(row.expireTime, now), tokenId: '', attempts: 0 };
  putSecretLease(tx, { ...due, revoked: true, ...(force && { forced: true as const }) }, before);
  return 'due';
}

/** Makes up to `leasesMax` leases of a revoked token due at once. Returns how many; below the maximum: all. */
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
