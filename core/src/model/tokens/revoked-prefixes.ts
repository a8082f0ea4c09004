/**
 * Lease prefixes whose revocation takes more than one transaction. While a prefix is in this list every token below it that was
 * created before is invalid for all lookups, however far the cleanup has come (guarantee R21).
 */

import { REVOKED_PREFIXES_MAX } from '../../base/limits.ts';
import { OverShare, ownerOfPath, Shares } from '../../base/shares.ts';
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { authLeaseId, REVOKED_PREFIXES_KEY } from './keys.ts';
import { type LeaseOwner, ownsToken } from './owner.ts';
import type { TokenEntry } from './token.ts';

export type RevokedPrefix = {
  /** A prefix of lease IDs, with a trailing slash. */
  readonly prefix: string;
  /** Covers tokens created at this time or earlier, ms since 1970. */
  readonly before: number;
  /** Absent: whatever is below the prefix. */
  readonly owner?: LeaseOwner | undefined;
};

/** Returns the identity of a prefix revocation. A new revocation replaces an earlier one with the same identity. */
export function revocationName({ prefix, owner }: Omit<RevokedPrefix, 'before'>): string {
  return owner === undefined ? prefix : prefix + (owner.kind === 'mount' ? owner.uuid : owner.id);
}

export async function revokedPrefixes(tx: ReadTx): Promise<readonly RevokedPrefix[]> {
  return (await getFrozenJson<readonly RevokedPrefix[]>(tx, REVOKED_PREFIXES_KEY)) ?? [];
}

/** Adds a prefix to the list. Refusal 503 if its tenant has too many prefix revocations in progress. */
export async function addRevokedPrefix(tx: Tx, added: RevokedPrefix): Promise<void> {
  const others = (await revokedPrefixes(tx)).filter((one) => revocationName(one) !== revocationName(added));
  const shares = new Shares(REVOKED_PREFIXES_MAX);
  for (const { prefix } of others) shares.add(ownerOfPath(prefix));
  if (shares.available(ownerOfPath(added.prefix)) === 0) {
    throw new OverShare(
      'prefix_revocations',
      503,
      'too many revocations of prefixes are in progress, try again later',
    );
  }
  putJson(tx, REVOKED_PREFIXES_KEY, [...others, added]);
}

export async function dropRevokedPrefix(tx: Tx, prefix: string, owner?: LeaseOwner): Promise<void> {
  const others = (await revokedPrefixes(tx)).filter(
    (one) => revocationName(one) !== revocationName({ prefix, owner }),
  );
  if (others.length === 0) tx.delete(REVOKED_PREFIXES_KEY);
  else putJson(tx, REVOKED_PREFIXES_KEY, others);
}

/** Whether a token's lease is below a prefix under revocation. A token without a lease never is. */
export function belowRevoked(prefixes: readonly RevokedPrefix[], entry: TokenEntry): boolean {
  if (prefixes.length === 0 || entry.expireTime === undefined) return false;
  const lease = authLeaseId(entry);
  return prefixes.some(
    ({ prefix, before, owner }) =>
      lease.startsWith(prefix) && entry.creationTime <= before && (!owner || ownsToken(owner, entry)),
  );
}
