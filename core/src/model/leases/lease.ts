/**
 * Leases, which expire unless they are renewed. A token's lease is a view of the token, which holds the times; a secret's lease
 * is a row of its own. IDs are `<path>/<24 characters>`, and for tokens `<path>/h<token id>`. IDs and paths are relative to the
 * root namespace; clients see them relative to the lease's own.
 */

import type { Migrated } from '../../base/as-migrated.ts';
import { EMPTY } from '../../base/bytes.ts';
import { type Namespace, sameNamespace } from '../../base/namespace.ts';
import { putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { Json } from '../logical/request.ts';
import { type MountEntry, parseMountPrefix } from '../mounts/mount.ts';
import { mountByUuid } from '../mounts/table.ts';
import { leaseExpiryKey, leaseKey, leaseOfTokenKey, leftLeaseKey } from '../tokens/keys.ts';
import type { AfterFailover, Stored, TokenEntry } from '../tokens/token.ts';

export type SecretLease = Migrated & {
  readonly kind: 'secret';
  readonly id: string;
  /** Absent in the root namespace. */
  readonly namespace?: Namespace | undefined;
  /** The request path that created the secret. */
  readonly path: string;
  /** Storage ID of the token with which it is revoked: the parent's for a batch token, '' for an orphan batch token. */
  readonly tokenId: string;
  /** Expiry time of the batch token that requested it, ms since 1970. No renewal goes beyond it. */
  readonly tokenExpireTime?: number;
  /** `database/`, and its type. */
  readonly mountPath: string;
  readonly mountType: string;
  /** Prefix of the mount's storage, where its engine finds what it needs to revoke. */
  readonly storage: string;
  /** ms since 1970. */
  readonly issueTime: number;
  readonly expireTime: number;
  readonly lastRenewal: number | undefined;
  readonly ttlMs: number;
  /** 0 means the mount's maximum. */
  readonly maxTtlMs: number;
  readonly renewable: boolean;
  /** The data that the engine needs to revoke the secret. Never shown. */
  readonly internal: Json;
  /** How often revoking failed, and why the last time (no secrets). */
  readonly attempts?: number;
  /** When the next attempt is due, ms since 1970. */
  readonly retryTime?: number;
  readonly revokeError?: string;
  /** The new expiry time that is being sent to its engine, ms since 1970. The lease keeps its own until the engine has agreed. */
  readonly renewingUntil?: number;
  /** Revoked on request, before its expiry. */
  readonly revoked?: true;
  /** Revocation has failed so often that the lease is listed for operators. It is still retried every ten minutes. */
  readonly irrevocable?: true;
  /** The lease is deleted after the next attempt, even if that fails. */
  readonly forced?: true;
  /**
   * The engine is still creating the secret. Until then there is nothing to revoke, so the lease ends at its expiry time and no
   * earlier, unless it is confirmed.
   */
  readonly unconfirmed?: true;
  /** Revoked while it was unconfirmed: it will never be confirmed. */
  readonly cancelled?: true;
  /**
   * Set if its mount was moved or disabled. The lease is then also indexed by the mount's UUID, because its path no longer leads
   * to the mount.
   */
  readonly left?: true;
};

export type AuthLease = {
  readonly kind: 'auth';
  readonly path: string;
  readonly expireTime: number;
  readonly renewable: boolean;
  readonly token: TokenEntry;
};

export type Lease = SecretLease | AuthLease;

/** The stored form. A token's lease holds only the token's ID; the token has the rest. */
export type LeaseRow = SecretLease | { readonly kind: 'auth'; readonly tokenId: string };

/** A row of the expiry index. */
export type DueLease = { readonly id: string; readonly expireTime: number; readonly key: string };

export function mountUuidOf({ storage }: SecretLease): string {
  return parseMountPrefix(storage).uuid;
}

/** The mount that issued the secret, wherever it is now. */
export function mountOfLease(tx: ReadTx, { storage }: SecretLease): Promise<MountEntry | undefined> {
  const id = parseMountPrefix(storage);
  return mountByUuid(tx, id, id.uuid);
}

/**
 * Whether an unrevoked secret's lease is kept although its mount or namespace is missing on this cluster. If the lease's
 * namespace were served, the request would be running in it, so a different namespace in `tx` means that it is missing.
 */
export async function isRetained(tx: ReadTx, lease: Lease | undefined): Promise<boolean> {
  if (lease?.kind !== 'secret' || lease.revoked) return false;
  return !sameNamespace(lease.namespace, tx.namespace) || (await mountOfLease(tx, lease)) === undefined;
}

/** Returns Vault's reason why the lease cannot be renewed now, or undefined if it can. */
export function renewalRefusal(lease: AfterFailover<Lease>, now: number): string | undefined {
  if (lease.kind === 'secret' && lease.irrevocable) {
    return 'lease is expired and has failed previous revocation attempts';
  }
  if ((lease.graceEnd ?? lease.expireTime) <= now) return 'lease expired';
  return lease.renewable ? undefined : 'lease is not renewable';
}

/** Writes a secret's lease and its index rows; `old` is what it replaces. */
export function putSecretLease(tx: Tx, lease: Stored<SecretLease>, old?: Stored<SecretLease>): void {
  if (old !== undefined) deleteIndexRows(tx, old);
  putJson(tx, leaseKey(lease.id), lease);
  if (lease.tokenId !== '') tx.put(leaseOfTokenKey(lease.tokenId, lease.id), EMPTY);
  if (lease.left) tx.put(leftLeaseKey(mountUuidOf(lease), lease.id), EMPTY);
  tx.put(dueKey(lease), EMPTY);
}

export function deleteSecretLease(tx: Tx, lease: Stored<SecretLease>): void {
  deleteIndexRows(tx, lease);
  tx.delete(leaseKey(lease.id));
}

function deleteIndexRows(tx: Tx, lease: SecretLease): void {
  tx.delete(dueKey(lease));
  if (lease.left) tx.delete(leftLeaseKey(mountUuidOf(lease), lease.id));
  if (lease.tokenId !== '') tx.delete(leaseOfTokenKey(lease.tokenId, lease.id));
}

function dueKey(lease: SecretLease): string {
  return leaseExpiryKey(lease.retryTime ?? lease.expireTime, lease.id);
}
