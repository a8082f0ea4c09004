/**
 * Looks up live tokens: known, not expired, in a namespace that exists, and with all ancestors live. After a failover, an expired
 * token may still be live during a grace period. A token is also invalid while a prefix of its lease is being revoked, or while
 * it is suspended because its auth mount is absent. The latter needs performance replication, so `tx.isOutsideSet` skips that
 * check.
 *
 * A lookup returns the token as failovers have left it. `storedToken` and `storedTokenById` find the same tokens, with their stored
 * times. They are for writes, and for authentication, which shows no time and must not get slower after a failover.
 */

import { TOKEN_DEPTH_MAX, TOKEN_TEXT_BYTES_MAX } from '../../base/limits.ts';
import { isWithin } from '../../base/namespace.ts';
import { nowFor } from '../../base/steady-clock.ts';
import { getFrozenJson } from '../../storage/barrier/json-entry.ts';
import { isInSet } from '../../storage/barrier/set-keys.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { liveChain } from '../namespaces/registry.ts';
import { openBatch } from './batch.ts';
import type { Creators } from './creators.ts';
import type { IssuerDeps, TokenDeps } from './deps.ts';
import { tokenAfterFailover } from './grace.ts';
import { openImportedBatch } from './imported/batch.ts';
import { accessorKey, accessorPrefix, revokedKey, tokenKey } from './keys.ts';
import { belowRevoked, revokedPrefixes } from './revoked-prefixes.ts';
import { isSuspended } from './suspension.ts';
import type { AfterFailover, TokenEntry } from './token.ts';
import { isBatchText, isJwt, tokenIdOf } from './token-text.ts';

/** The cleanup that remains after a token's revocation, and how its children are treated. */
export type RevokedToken = {
  /** `die`: the children are already invalid, because their parent is missing. `orphan`: they stay valid without it. */
  readonly children: 'die' | 'orphan';
  /** For the children that become orphans. Each has its own time for the revoked token. */
  readonly creators?: Creators;
};

type ClockDeps = IssuerDeps & { readonly env: Pick<TokenDeps['env'], 'clock'> };

type Found = Promise<AfterFailover<TokenEntry> | undefined>;

/** The entry behind a token text; undefined when it grants nothing, or belongs above or beside the namespace of `tx`. */
export async function lookupToken(tx: ReadTx, deps: TokenDeps, text: string): Found {
  const stored = await storedToken(tx, deps, text);
  return stored && tokenAfterFailover(tx, stored, tokenNow(deps, stored), deps);
}

/** The live service token with this storage id, in whichever namespace. */
export async function lookupTokenById(tx: ReadTx, deps: ClockDeps, id: string): Found {
  const stored = await storedTokenById(tx, deps, id);
  return stored && tokenAfterFailover(tx, stored, tokenNow(deps, stored), deps);
}

export async function storedToken(
  tx: ReadTx,
  deps: TokenDeps,
  text: string,
): Promise<TokenEntry | undefined> {
  if (text === '' || text.length > TOKEN_TEXT_BYTES_MAX) return undefined;
  if (isBatchText(text)) return visibleIn(tx, await lookupBatch(tx, deps, text));
  if (isJwt(text)) {
    const inner = await deps.jwtTokenText?.(tx, deps, text);
    return inner === undefined || isJwt(inner) ? undefined : storedToken(tx, deps, inner);
  }
  const id = await tokenIdOf(tx, deps, text);
  return id === undefined ? undefined : visibleIn(tx, await storedTokenById(tx, deps, id));
}

function visibleIn({ namespace }: ReadTx, entry: TokenEntry | undefined): TokenEntry | undefined {
  return isWithin(entry?.namespace, namespace) ? entry : undefined;
}

export async function storedTokenById(
  tx: ReadTx,
  deps: ClockDeps,
  id: string,
): Promise<TokenEntry | undefined> {
  const entry = await getFrozenJson<TokenEntry>(tx, tokenKey(id));
  if (entry === undefined) return undefined;
  const now = tokenNow(deps, entry);
  if (isExpired(entry, now) && !(await tokenAfterFailover(tx, entry, now, deps)).graceEnd) return undefined;
  if (belowRevoked(await revokedPrefixes(tx), entry)) return undefined;
  if (!tx.isOutsideSet && (await isSuspended(tx, entry))) return undefined;
  if (entry.namespace && !(await liveChain(tx, entry.namespace))) return undefined;
  return (await ancestors(tx, deps, entry.parent)).alive ? entry : undefined;
}

/** A live token, or one that may be valid again when an absent mount or namespace returns. Only a replication set has those. */
export async function revocableToken(
  tx: ReadTx,
  deps: TokenDeps,
  id: string,
): Promise<TokenEntry | undefined> {
  const live = await storedTokenById(tx, deps, id);
  if (live !== undefined || !(await isInSet(tx))) return live;
  const entry = await getFrozenJson<TokenEntry>(tx, tokenKey(id));
  return entry && !isExpired(entry, tokenNow(deps, entry)) ? entry : undefined;
}

/** The live token with this accessor. Batch tokens have none. */
export async function lookupByAccessor(tx: ReadTx, deps: TokenDeps, accessor: string): Found {
  const id = await tokenIdOfAccessor(tx, accessor);
  return id === undefined ? undefined : visibleIn(tx, await lookupTokenById(tx, deps, id));
}

export async function tokenIdOfAccessor(tx: ReadTx, accessor: string): Promise<string | undefined> {
  // Those of Vault before 1.0 are UUIDs.
  if (!/^[0-9A-Za-z-]{1,64}(?:\.[0-9A-Za-z]{5,6})?$/.test(accessor)) return undefined;
  return (await getFrozenJson<{ readonly id: string }>(tx, accessorKey(accessor)))?.id;
}

/**
 * Accessors of the stored tokens of the namespace, sorted. Some may belong to expired or revoked tokens that are not cleaned up
 * yet.
 */
export function listAccessors(
  tx: ReadTx,
  page?: { readonly after?: string; readonly limit?: number },
): Promise<readonly string[]> {
  return tx.list(accessorPrefix(tx.namespace?.id), page);
}

/** The current time, on the clock by which the token's expiry was set. */
export function tokenNow({ env }: ClockDeps, entry: TokenEntry): number {
  return nowFor(env.clock, entry.lastRenewalTime ?? entry.creationTime);
}

/** Whether a token has expired, which it has at exactly its expiry time. */
export function isExpired(entry: TokenEntry, now: number): boolean {
  return entry.expireTime !== undefined && entry.expireTime <= now;
}

/**
 * Walks up from a parent's storage id ('' for an orphan). `depth` counts the ancestors. The cleanup after a revocation takes many
 * steps; this walk invalidates the whole tree from the first.
 */
export async function ancestors(
  tx: ReadTx,
  deps: ClockDeps,
  parent: string,
): Promise<{ readonly alive: boolean; readonly depth: number }> {
  if (parent === '') return { alive: true, depth: 0 };
  const prefixes = await revokedPrefixes(tx);
  let id = parent;
  let depth = 0;
  for (; id !== '' && depth <= TOKEN_DEPTH_MAX; depth++) {
    const entry = await getFrozenJson<TokenEntry>(tx, tokenKey(id));
    if (entry === undefined) {
      const revoked = await getFrozenJson<RevokedToken>(tx, revokedKey(id));
      return { alive: revoked?.children === 'orphan', depth };
    }
    const now = tokenNow(deps, entry);
    const ended = isExpired(entry, now) && !(await tokenAfterFailover(tx, entry, now, deps)).graceEnd;
    if (ended || belowRevoked(prefixes, entry)) return { alive: false, depth };
    if (!tx.isOutsideSet && (await isSuspended(tx, entry))) return { alive: false, depth };
    id = entry.parent;
  }
  return { alive: id === '', depth };
}

async function lookupBatch(tx: ReadTx, deps: TokenDeps, text: string): Promise<TokenEntry | undefined> {
  const entry = openBatch(deps, text) ?? (await openImportedBatch(tx, deps, text));
  if (entry === undefined || isExpired(entry, tokenNow(deps, entry))) return undefined;
  if (entry.namespace && !(await liveChain(tx, entry.namespace))) return undefined;
  // A batch token cannot be made an orphan later, since its parent is written inside it: its parent itself
  // must be there, as in Vault.
  if (entry.parent !== '' && (await storedTokenById(tx, deps, entry.parent)) === undefined) return undefined;
  return entry;
}
