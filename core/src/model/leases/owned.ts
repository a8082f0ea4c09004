/**
 * Finds the leases below a path that belong to one owner, a mount or a namespace (tokens/owner.ts). One path may also hold the
 * leases of others, such as a mount that was there before.
 */

import { type Namespace, namespaceSuffixOf } from '../../base/namespace.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import { eachKey } from '../../storage/barrier/listing.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import { parseMountPrefix } from '../mounts/mount.ts';
import {
  LEASE_PREFIX,
  leaseKey,
  leftLeaseKey,
  TOKEN_LEASE_ID_PATTERN,
  tenantKey,
  tokenKey,
} from '../tokens/keys.ts';
import { type LeaseOwner, managesLeasesOf, ownsToken } from '../tokens/owner.ts';
import { revokedPrefixes } from '../tokens/revoked-prefixes.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { type LeaseRow, mountUuidOf, type SecretLease } from './lease.ts';

/** Maximum leases of other owners that a search skips. The namespace is in the key, whereas the mount needs a read of the row. */
const SKIPPED_MAX = { namespace: 10_000, mount: 1000 } as const;
const PAGE_KEYS_MAX = 500;

/** The ID of the namespace that issued a lease. */
export function issuerOf(leaseId: string): string {
  return namespaceSuffixOf(leaseId) ?? 'root';
}

/** Whether the lease `id` belongs to `owner`. */
export async function owns(tx: ReadTx, owner: LeaseOwner, id: string): Promise<boolean> {
  if (owner.kind === 'namespace') return managesLeasesOf(tx, owner.id, issuerOf(id));
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind === 'secret') return mountUuidOf(row) === owner.uuid;
  const token = row && (await getJson<TokenEntry>(tx, tokenKey(row.tokenId)));
  return token !== undefined && ownsToken(owner, token);
}

/** Whether `owner` has a lease below `folder`. Undefined if the search gives up after too many leases of other owners. */
export async function ownsAnyBelow(
  tx: ReadTx,
  owner: LeaseOwner,
  folder: string,
): Promise<boolean | undefined> {
  const others = new Set<string>();
  let skipped = 0;
  for await (const id of namesBelow(tx, LEASE_PREFIX, folder)) {
    if (!others.has(issuerOf(id)) && (await owns(tx, owner, id))) return true;
    if (owner.kind === 'namespace') others.add(issuerOf(id));
    if (++skipped === SKIPPED_MAX[owner.kind]) return undefined;
  }
  return false;
}

/** Up to `limit` secrets of `owner` below a prefix or with exactly this ID, including those that are still being created. */
export async function secretsBelow(
  tx: ReadTx,
  owner: LeaseOwner,
  prefix: string,
  limit: number,
): Promise<readonly SecretLease[]> {
  const folder = prefix.endsWith('/') ? prefix : `${prefix}/`;
  if (folder.startsWith('auth/')) return [];
  const found: SecretLease[] = [];
  const take = async (id: string) => {
    const lease = TOKEN_LEASE_ID_PATTERN.test(id) ? undefined : await getJson<LeaseRow>(tx, leaseKey(id));
    if (lease?.kind === 'secret' && (await owns(tx, owner, id))) found.push(lease);
  };
  await take(folder.slice(0, -1));
  let seen = 0;
  for await (const id of namesBelow(tx, LEASE_PREFIX, folder)) {
    await take(id);
    if (found.length >= limit || ++seen === limit + SKIPPED_MAX.mount) break;
  }
  return found;
}

/** Returns up to `limit` unrevoked secrets that a mount issued before it was moved or disabled. */
export async function secretsLeftBy(
  tx: ReadTx,
  uuid: string,
  limit: number,
): Promise<readonly SecretLease[]> {
  const found: SecretLease[] = [];
  for await (const id of namesBelow(tx, leftLeaseKey(uuid), '')) {
    // An older version removes a lease without this index row.
    const lease = await getJson<SecretLease>(tx, leaseKey(id));
    if (lease !== undefined && found.push(lease) === limit) break;
  }
  return found;
}

/** Whether a mount has secrets to revoke, at `path` or a former one. Its engine needs the storage for that. */
export async function needsStorage(tx: ReadTx, storage: string, path: string): Promise<boolean> {
  const { uuid, table } = parseMountPrefix(storage);
  if (table === 'auth') return false;
  if ((await revokedPrefixes(tx)).some(({ owner }) => owner?.kind === 'mount' && owner.uuid === uuid))
    return true;
  return (await leaseOfStorage(tx, storage, path)) !== undefined;
}

/**
 * Returns the last non-root namespace that the mount was moved to while it still had secrets to revoke. The mount's configuration
 * may be that tenant's.
 */
export function lastTenant(tx: ReadTx, uuid: string): Promise<Namespace | undefined> {
  return getJson<Namespace>(tx, tenantKey(uuid));
}

/** Returns one secret that the mount still has to revoke. `storage` is the mount's shared or its local prefix. */
export async function leaseOfStorage(
  tx: ReadTx,
  storage: string,
  path: string,
): Promise<SecretLease | undefined> {
  const { uuid } = parseMountPrefix(storage);
  const [left] = await secretsLeftBy(tx, uuid, 1);
  return left ?? (await secretsBelow(tx, { kind: 'mount', uuid, namespaceIds: undefined }, path, 1))[0];
}

/** Yields the keys below `index + folder`, without the prefix `index`. Callers usually need only the first, so it is read alone. */
export async function* namesBelow(tx: ReadTx, index: string, folder: string): AsyncGenerator<string> {
  for await (const key of eachKey(tx, index + folder, PAGE_KEYS_MAX, 1)) yield key.slice(index.length);
}
