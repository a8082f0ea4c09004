/**
 * Deletes the rows of expired and revoked tokens, many in one transaction. The tokens are invalid already. A revoked token leaves
 * a note in storage until its children, cubbyhole and leases are cleaned up.
 */

import { REVOCATION_BULK_ROWS_MAX, REVOCATION_ROWS_MAX } from '../../base/limits.ts';
import { namespaceLabel } from '../../base/namespace.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import {
  authLeaseId,
  leaseExpiryKey,
  leaseKey,
  revokedKey,
  TOKEN_LEASE_ID_PATTERN,
  tokenKey,
} from '../tokens/keys.ts';
import type { RevokedToken } from '../tokens/lookup.ts';
import { type CleanupResult, cleanRevoked, revokeEntry } from '../tokens/revoke.ts';
import type { TokenEntry } from '../tokens/token.ts';
import type { DueLease, LeaseRow } from './lease.ts';
import { revokeLeasesOfToken } from './revoke.ts';

/** An expired token touches at most about 20 rows. */
export const EXPIRED_PER_BATCH_MAX: number = Math.floor(REVOCATION_ROWS_MAX / 20);
/**
 * The most revoked tokens cleaned up in one batch. In a full batch each touches at most 17 rows, which stays below
 * RECORD_OPS_MAX.
 */
export const REVOKED_PER_BATCH_MAX = 200;
/** This many unfinished tokens share the rows that the rest of their batch did not use. */
const CONTINUED_MAX = 8;
/** The rows that a secret's lease touches when it is made due. */
const ROWS_OF_A_LEASE = 5;

type Revoked = { readonly id: string; readonly note: RevokedToken };

/** Revokes the tokens of `due`, unless they were renewed or replaced since. Returns the number of leases. */
export async function endTokens(tx: Tx, deps: TokenDeps, due: readonly DueLease[]): Promise<number> {
  const found = await Promise.all(due.map((lease) => dueToken(tx, lease)));
  const tokens = found.filter((token) => token !== undefined);
  await Promise.all(tokens.map((token) => revokeEntry(tx, deps, token, REVOCATION_BULK_ROWS_MAX)));
  tx.afterCommit(() => {
    for (const { namespace } of tokens)
      deps.env.metrics.increment('vault.expire.lease_expiration', 1, {
        namespace: namespaceLabel(namespace),
      });
  });
  return due.length;
}

/** Cleans up children, cubbyholes and leases of those `ids` that are marked as revoked. Returns the number of rows. */
export async function cleanRevokedTokens(tx: Tx, deps: TokenDeps, ids: readonly string[]): Promise<number> {
  const notes = await Promise.all(ids.map((id) => getJson<RevokedToken>(tx, revokedKey(id))));
  let left = ids.flatMap((id, at): Revoked[] => (notes[at] ? [{ id, note: notes[at] }] : []));
  let rows = 0;
  for (let round = 0; round < 2 && left.length > 0 && rows < REVOCATION_ROWS_MAX; round++) {
    const share = (REVOCATION_ROWS_MAX - rows) / left.length;
    const cleaned = await Promise.all(left.map((token) => cleanOne(tx, deps, token, share)));
    for (const one of cleaned) rows += one.rows;
    left = left.filter((_, at) => !cleaned[at]?.done).slice(0, CONTINUED_MAX);
  }
  return rows;
}

/**
 * Cleans up after one revoked token, in about `rowsMax` rows. Half of the rows go to secrets, so that live credentials do not
 * wait for a large tree of children.
 */
async function cleanOne(
  tx: Tx,
  deps: TokenDeps,
  { id, note }: Revoked,
  rowsMax: number,
): Promise<CleanupResult> {
  const half = Math.floor(rowsMax / 2);
  const leasesMax = Math.max(2, Math.floor(half / ROWS_OF_A_LEASE));
  const [own, leases] = await Promise.all([
    cleanRevoked(tx, id, note, half),
    revokeLeasesOfToken(tx, deps, id, leasesMax),
  ]);
  const done = own.done && leases < leasesMax;
  if (done) tx.delete(revokedKey(id));
  return { rows: own.rows + ROWS_OF_A_LEASE * leases + 1, done };
}

/** Returns the token that an index row stands for, and deletes rows that lead to none. */
async function dueToken(tx: Tx, { id, key }: DueLease): Promise<TokenEntry | undefined> {
  const tokenId = TOKEN_LEASE_ID_PATTERN.exec(id)?.[1];
  const named = tokenId === undefined ? undefined : await getJson<TokenEntry>(tx, tokenKey(tokenId));
  if (named?.expireTime !== undefined && leaseExpiryKey(named.expireTime, authLeaseId(named)) === key)
    return named;
  // A renewal has moved the row.
  if ((await tx.get(key)) === undefined) return undefined;
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  const token = row?.kind === 'auth' && (await getJson<TokenEntry>(tx, tokenKey(row.tokenId)));
  if (token) return token;
  if (row !== undefined) tx.delete(leaseKey(id));
  tx.delete(key);
  return undefined;
}
