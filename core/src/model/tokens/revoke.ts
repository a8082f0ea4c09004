/**
 * Revocation. The first transaction removes the token's own rows: from then on it and all its descendants are invalid, because
 * every lookup walks up its parents. What is left (children, leases of secrets, cubbyhole) may be 100 000 rows: it is noted in
 * `local/token/revoked/<id>` and cleaned in bounded steps by the expiry job.
 *
 * On a busy node each read waits behind all requests, so reads run concurrently. One transaction may also revoke many trees
 * concurrently: where they overlap, a token's rows are deleted twice.
 */

import { REVOCATION_INLINE_ROWS_MAX } from '../../base/limits.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import { getFrozenJson, getJson, putJson } from '../../storage/barrier/json-entry.ts';
import { scanOnce } from '../../storage/barrier/listing.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { creatorsBelow } from './creators.ts';
import type { TokenDeps } from './deps.ts';
import {
  accessorKey,
  authLeaseId,
  childKey,
  cubbyholePrefix,
  leaseExpiryKey,
  leaseKey,
  leaseOfTokenKey,
  REVOKED_PREFIX,
  revokedKey,
  tokenKey,
  wrapInfoKey,
  wrappedResponseKey,
} from './keys.ts';
import type { RevokedToken } from './lookup.ts';
import { isWrappingToken, type Stored, type TokenEntry } from './token.ts';

/** The most rows that revoking one token touches: id, accessor, parent index, lease, expiry, revoked note. */
const ROWS_OF_A_TOKEN = 6;
const WITH_CHILDREN: RevokedToken = { children: 'die' };

export type CleanupResult = { readonly rows: number; readonly done: boolean };

/**
 * Revokes the token and everything below it. False when there was no such token. At most about
 * `inlineRowsMax` rows of what it leaves are cleaned in this transaction.
 */
export async function revokeTree(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  inlineRowsMax: number = REVOCATION_INLINE_ROWS_MAX,
): Promise<boolean> {
  const entry = await getFrozenJson<TokenEntry>(tx, tokenKey(id));
  if (entry === undefined) return false;
  await revokeEntry(tx, deps, entry, inlineRowsMax);
  return true;
}

/** `revokeTree` for an entry that this transaction has read. */
export function revokeEntry(
  tx: Tx,
  deps: TokenDeps,
  entry: Stored<TokenEntry>,
  inlineRowsMax: number,
): Promise<void> {
  timeRevocation(tx, deps, 'vault.token.revoke-tree');
  return revokeOne(tx, entry, WITH_CHILDREN, inlineRowsMax);
}

/** Revokes the token alone; its children become orphans. False when there was no such token. */
export async function revokeOrphan(tx: Tx, deps: TokenDeps, id: string): Promise<boolean> {
  const entry = await getFrozenJson<TokenEntry>(tx, tokenKey(id));
  if (entry === undefined) return false;
  timeRevocation(tx, deps, 'vault.token.revoke');
  const creators = await creatorsBelow(tx, entry, deps.env.clock.now());
  await revokeOne(tx, entry, { children: 'orphan', creators }, REVOCATION_INLINE_ROWS_MAX);
  return true;
}

/** Revokes a token after its last use, and leaves its cubbyhole for the current request to read. */
export async function revokeSpent(tx: Tx, entry: Stored<TokenEntry>): Promise<void> {
  await revokeOne(tx, entry, WITH_CHILDREN, 0);
}

/** Storage ids of revoked tokens that still have something to clean. */
export async function revokedTokens(tx: ReadTx, limit: number, after?: string): Promise<readonly string[]> {
  const keys = await tx.scan(REVOKED_PREFIX, limit, after && revokedKey(after));
  return keys.map((key) => key.slice(REVOKED_PREFIX.length));
}

/** Deletes about `rowsMax` rows of a revoked token's children and cubbyhole. `done` when only leases of secrets may be left. */
export async function cleanRevoked(
  tx: Tx,
  id: string,
  note: RevokedToken,
  rowsMax: number,
): Promise<CleanupResult> {
  const childrenMax = Math.max(1, Math.floor(rowsMax / ROWS_OF_A_TOKEN));
  const [children, cubbyhole] = await Promise.all([
    scanOnce(tx, childKey(id), childrenMax),
    scanOnce(tx, cubbyholePrefix(id), Math.max(1, rowsMax)),
  ]);
  const rows = children.length === 0 ? 0 : await cleanChildren(tx, id, note, children);
  if (children.length === childrenMax) return { rows, done: false };
  const budget = Math.max(1, rowsMax - rows);
  for (const key of cubbyhole.slice(0, budget)) tx.delete(key);
  return { rows: rows + Math.min(budget, cubbyhole.length), done: cubbyhole.length < budget };
}

function timeRevocation(tx: Tx, { env }: TokenDeps, name: string): void {
  tx.afterCommit(stopwatch(env, name));
  tx.afterCommit(stopwatch(env, 'vault.expire.revoke'));
}

async function revokeOne(
  tx: Tx,
  entry: TokenEntry,
  note: RevokedToken,
  inlineRowsMax: number,
): Promise<void> {
  const nothingLeft = inlineRowsMax > 0 && (await cleanInline(tx, entry, note, inlineRowsMax));
  deleteTokenRows(tx, entry);
  if (!nothingLeft) putJson(tx, revokedKey(entry.id), note);
}

/** Returns whether the token leaves nothing for the expiry job. */
async function cleanInline(tx: Tx, entry: TokenEntry, note: RevokedToken, rowsMax: number): Promise<boolean> {
  // A wrapping token that still has its one use has made no request. So it has no child, lease or other cubbyhole entry.
  if (entry.mountPath === '' && entry.numUses === 1 && isWrappingToken(entry)) {
    tx.delete(wrappedResponseKey(entry.id));
    tx.delete(wrapInfoKey(entry.id));
    return true;
  }
  const [{ done }, leases] = await Promise.all([
    cleanRevoked(tx, entry.id, note, rowsMax),
    scanOnce(tx, leaseOfTokenKey(entry.id), 1),
  ]);
  return done && leases.length === 0;
}

function deleteTokenRows(tx: Tx, entry: TokenEntry): void {
  tx.delete(tokenKey(entry.id));
  tx.delete(accessorKey(entry.accessor));
  if (entry.parent !== '') tx.delete(childKey(entry.parent, entry.id));
  if (entry.expireTime !== undefined) {
    tx.delete(leaseKey(authLeaseId(entry)));
    tx.delete(leaseExpiryKey(entry.expireTime, authLeaseId(entry)));
  }
}

/** Returns the number of rows. */
async function cleanChildren(
  tx: Tx,
  id: string,
  note: RevokedToken,
  keys: readonly string[],
): Promise<number> {
  const children = await Promise.all(
    keys.map((key) => getJson<TokenEntry>(tx, tokenKey(key.slice(childKey(id).length)))),
  );
  for (const key of keys) tx.delete(key);
  let rows = 2 * keys.length;
  for (const child of children) {
    if (child === undefined) continue;
    if (note.children === 'orphan') {
      const creators = { ...note.creators, [id]: child.creationTime };
      putJson(tx, tokenKey(child.id), { ...child, parent: '', internal: { creators } });
    } else {
      // The child's own children, leases and cubbyhole are later steps under its own note.
      await revokeOne(tx, child, WITH_CHILDREN, 0);
      rows += ROWS_OF_A_TOKEN - 2;
    }
  }
  return rows;
}
