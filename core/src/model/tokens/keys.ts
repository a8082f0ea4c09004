/**
 * The storage keys of tokens and leases. All of it is `local/`: DR secondaries hold it, performance secondaries never do.
 *   local/token/salt                        key of the HMAC that makes storage ids
 *   local/token/id/<id>                     TokenEntry
 *   local/token/accessor/<accessor>         {id}
 *   local/token/ns-accessor/<ns>/<accessor> the same for a namespace, by its ID
 *   local/token/parent/<parent>/<child>     empty
 *   local/token/revoked/<id>                RevokedToken: what is left to clean after a revocation
 *   local/token/revoked-prefixes            lease prefixes under revocation: what is below is already invalid
 *   local/token/suspended/<path>/mounts     absent auth mounts, whose tokens are invalid meanwhile
 *   local/token/imported/...                keys for the tokens that Vault or OpenBao issued (imported/)
 *   local/token/on-call-expiry              {sealed, role}: when the last on-call token expires
 *   local/token/roles/<name>                TokenRole; below `shared/` in a performance replication set
 *   local/lease/id/<lease id>               the lease; of a token only {kind: "auth", tokenId}
 *   local/lease/token/<token id>/<lease id> leases that are revoked with a token
 *   local/lease/left/<uuid>/<lease id>      secrets that a moved or disabled mount has still to revoke
 *   local/lease/tenant/<uuid>               the namespace that such a mount was moved into
 *   local/lease/expires/<ms>/<lease id>     the order in which leases end; read from its start, never scanned
 *   local/cubbyhole/<token id>/...          the token's own secrets (engines/cubbyhole)
 */
import { withoutTrailingSlashes } from '@holdfast/api/text';
import { namespaceSuffixOf, withNamespaceSuffix } from '../../base/namespace.ts';
import type { TokenEntry } from './token.ts';

export const SALT_KEY = 'local/token/salt';
export const TOKEN_PREFIX = 'local/token/id/';
export const ACCESSOR_PREFIX = 'local/token/accessor/';
export const NAMESPACE_ACCESSOR_PREFIX = 'local/token/ns-accessor/';
export const PARENT_PREFIX = 'local/token/parent/';
export const REVOKED_PREFIX = 'local/token/revoked/';
export const REVOKED_PREFIXES_KEY = 'local/token/revoked-prefixes';
export const IMPORTED_HMAC_KEY = 'local/token/imported/hmac-key';
export const IMPORTED_BATCH_KEY = 'local/token/imported/batch-keys';
export const ON_CALL_EXPIRY_KEY = 'local/token/on-call-expiry';
export const LEASE_PREFIX = 'local/lease/id/';
/**
 * Marks a lease that a failover lost, and that was ended without ever having a row on this cluster. Its event is derived from
 * this entry.
 */
export const ENDED_LEASE_PREFIX = 'local/core/mended/leases/';
export const LEASE_EXPIRES_PREFIX = 'local/lease/expires/';
export const LEASE_TOKEN_PREFIX = 'local/lease/token/';
export const LEASE_LEFT_PREFIX = 'local/lease/left/';
export const CUBBYHOLE_PREFIX = 'local/cubbyhole/';

export function tokenKey(id: string): string {
  return TOKEN_PREFIX + id;
}

export function accessorKey(accessor: string): string {
  return accessorPrefix(namespaceSuffixOf(accessor)) + accessor;
}

export function accessorPrefix(namespaceId: string | undefined): string {
  return namespaceId === undefined ? ACCESSOR_PREFIX : `${NAMESPACE_ACCESSOR_PREFIX}${namespaceId}/`;
}

/** Index row below the parent; prefix of all children when `child` is absent. */
export function childKey(parent: string, child = ''): string {
  return `${PARENT_PREFIX}${parent}/${child}`;
}

export function revokedKey(id: string): string {
  return REVOKED_PREFIX + id;
}

export function leaseKey(leaseId: string): string {
  return LEASE_PREFIX + leaseId;
}

/** 15 digits of milliseconds reach the year 33658, so text order is time order. */
export function leaseExpiryKey(expireTime: number, leaseId: string): string {
  return `${LEASE_EXPIRES_PREFIX}${String(Math.floor(expireTime)).padStart(15, '0')}/${leaseId}`;
}

/** Index row of a lease below its token; prefix of all of them when `leaseId` is absent. */
export function leaseOfTokenKey(tokenId: string, leaseId = ''): string {
  return `${LEASE_TOKEN_PREFIX}${tokenId}/${leaseId}`;
}

/** Index row of a lease whose mount has left its path; prefix of all of them when `leaseId` is absent. */
export function leftLeaseKey(mountUuid: string, leaseId = ''): string {
  return `${LEASE_LEFT_PREFIX}${mountUuid}/${leaseId}`;
}

export function tenantKey(mountUuid: string): string {
  return `local/lease/tenant/${mountUuid}`;
}

export function suspensionKey(mountPath: string): string {
  return `local/token/suspended/${mountPath}mounts`;
}

/** Prefix of a token's cubbyhole. */
export function cubbyholePrefix(tokenId: string): string {
  return `${CUBBYHOLE_PREFIX}${tokenId}/`;
}

export function wrappedResponseKey(tokenId: string): string {
  return `${cubbyholePrefix(tokenId)}response`;
}

export function wrapInfoKey(tokenId: string): string {
  return `${cubbyholePrefix(tokenId)}wrapinfo`;
}

/** Id of the lease a service token lives under, in Vault's form: creation path, then "h" and the storage id. */
export function authLeaseId(entry: TokenEntry): string {
  return withNamespaceSuffix(`${withoutTrailingSlashes(entry.path)}/h${entry.id}`, entry.namespace);
}

/** Matches the lease ID of a token, and captures its storage id. The lease ID of a secret ends in random characters instead. */
export const TOKEN_LEASE_ID_PATTERN: RegExp = /\/h([0-9a-f]{64})(?:\.[0-9A-Za-z]{5,6})?$/;
