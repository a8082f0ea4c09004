/**
 * A secret id as it is stored: by a keyed hash, so that nobody can read it from the disk. Below the mount's storage, or for a
 * role with local secret ids below that of the same mount under `local/`:
 *   secret-id/<uuid of the role>/id/<hash>             SecretId
 *   secret-id/<uuid of the role>/accessor/<accessor>   the hash
 *   secret-id-expires/<ms>/<uuid of the role>/<hash>   empty: the expiry index
 *   removed-role/<uuid of the role>                    empty: a deleted role whose secret IDs await cleanup
 *
 * A login reads by the hash alone. A secret ID that has expired, or whose role is deleted, is invalid even before it is cleaned
 * up.
 */

import type { Migrated } from '../../../base/as-migrated.ts';
import { EMPTY } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { lowerUuid } from '../../../base/ids.ts';
import { refuseSingleUseInCopy } from '../../../base/single-use.ts';
import { nowFor } from '../../../base/steady-clock.ts';
import type { EndedItem } from '../../../model/logical/ended.ts';
import { type Entry, SAME } from '../../../model/logical/field-table.ts';
import { LOCAL_SUBJECT, SHARED_SUBJECT, type Subject } from '../../../model/logical/subject.ts';
import { firstUuid, localPrefix, type MountEntry } from '../../../model/mounts/mount.ts';
import { addTombstone } from '../../../model/mounts/tombstones.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { keyedHash, type Role } from './role.ts';

/** The names are those of a lookup. */
export const SECRET_ID_FIELDS = {
  accessor: { api: 'secret_id_accessor', type: 'string', vault: SAME },
  /** Remaining logins; 0 sets no limit. */
  numUses: { api: 'secret_id_num_uses', type: 'int', vault: SAME },
  /** The requested TTL; 0 sets no limit. */
  ttlMs: { api: 'secret_id_ttl', type: 'duration', vault: SAME },
  metadata: { type: 'kvpairs', vault: SAME },
  cidrList: { api: 'cidr_list', type: 'list', vault: SAME },
  tokenBoundCidrs: { api: 'token_bound_cidrs', type: 'list', vault: 'token_cidr_list' },
} as const;

/** Times are ms since 1970. Without `expirationTime`, it never expires. */
export type SecretId = Entry<typeof SECRET_ID_FIELDS> &
  Migrated & {
    readonly creationTime: number;
    readonly lastUpdatedTime: number;
    readonly expirationTime?: number;
  };

/** A secret ID and the hash under which it is stored. */
export type FoundSecretId = { readonly hash: string; readonly secretId: SecretId };

export const SECRET_IDS = 'secret-id/';
export const EXPIRES = 'secret-id-expires/';
export const REMOVED_ROLES = 'removed-role/';
const STORED_EXPIRES = new RegExp(`^(?:shared|local)/auth/[^/]+/${EXPIRES}`);

/** Returns the storage that holds the secret IDs of `role`. */
export function secretIdsOf(
  { tx, view, mount }: { readonly tx: Tx; readonly view: Tx; readonly mount: MountEntry },
  role: Pick<Role, 'localSecretIds'>,
): Tx {
  return role.localSecretIds ? viewOf(tx, localPrefix(mount)) : view;
}

/** Returns the start of a secret ID's hash, by which a token records the secret ID of its login. */
export function loginDigestOf(hash: string): string {
  return hash.slice(0, 16);
}

/** Returns whether a request about the role's secret IDs concerns local or shared data. */
export function subjectOfSecretIds(role: Role | undefined): Subject {
  return role?.localSecretIds ? LOCAL_SUBJECT : SHARED_SUBJECT;
}

/** The UUIDs of the roles that have secret IDs in `ids`. */
export async function rolesWithSecretIds(ids: ReadTx): Promise<readonly string[]> {
  return (await ids.list(SECRET_IDS)).map((folder) => folder.slice(0, -1));
}

/** The live secret id `text` of `role`, or undefined. */
export async function findSecretId(
  ids: ReadTx,
  env: Env,
  role: Role,
  text: string,
): Promise<FoundSecretId | undefined> {
  const find = (one: string) => findByHash(ids, env, role, keyedHash(env, role.key, one));
  // A custom secret ID is stored exactly as it was given.
  return (await find(text)) ?? find(lowerUuid(text));
}

/** The live secret id of `role` with that accessor, or undefined. */
export async function findByAccessor(
  ids: ReadTx,
  env: Env,
  role: Role,
  accessor: string,
): Promise<FoundSecretId | undefined> {
  const hash = await getJson<string>(ids, accessorKey(role.uuid, lowerUuid(accessor)));
  return hash === undefined ? undefined : findByHash(ids, env, role, hash);
}

export function unknownAccessor(accessor: string): string {
  return `failed to find accessor entry for secret_id_accessor: ${JSON.stringify(accessor)}`;
}

export async function findByHash(
  ids: ReadTx,
  env: Env,
  role: Pick<Role, 'uuid'>,
  hash: string,
): Promise<FoundSecretId | undefined> {
  const secretId = await getJson<SecretId>(ids, idKey(role.uuid, hash));
  if (
    secretId === undefined ||
    (secretId.expirationTime ?? Number.POSITIVE_INFINITY) <= nowFor(env.clock, secretId.creationTime)
  ) {
    return undefined;
  }
  return { hash, secretId };
}

/** Accessors of the secret ids of `role`. */
export function listAccessors(
  ids: ReadTx,
  role: Role,
  page: { readonly after?: string; readonly limit?: number },
): Promise<readonly string[]> {
  return ids.list(accessorKey(role.uuid, ''), page);
}

/** Stores a new secret ID. Returns false if a valid one has the same value. */
export async function addSecretId(
  ids: Tx,
  env: Env,
  role: Pick<Role, 'uuid'>,
  added: FoundSecretId,
): Promise<boolean> {
  const { hash, secretId } = added;
  if ((await findByHash(ids, env, role, hash)) !== undefined) return false;
  // An expired one may still be stored, with its index rows.
  await removeAt(ids, role.uuid, hash);
  putJson(ids, idKey(role.uuid, hash), secretId);
  putJson(ids, accessorKey(role.uuid, secretId.accessor), hash);
  const { expirationTime } = secretId;
  if (expirationTime !== undefined) ids.put(expiryKey(expirationTime, role.uuid, hash), EMPTY);
  return true;
}

/** Consumes one use of a limited-use secret ID. The last use deletes it. */
export function spendSecretId(ids: Tx, env: Env, role: Role, found: FoundSecretId): void {
  const { hash, secretId } = found;
  if (secretId.numUses === 0) return;
  refuseSingleUseInCopy(env, 'a secret ID with limited uses', secretId.creationTime);
  if (secretId.numUses === 1) {
    removeSecretId(ids, role, found);
    return;
  }
  const spent = { ...secretId, numUses: secretId.numUses - 1, lastUpdatedTime: env.clock.now() };
  putJson(ids, idKey(role.uuid, hash), spent);
}

export function removeSecretId(ids: Tx, role: Pick<Role, 'uuid'>, { hash, secretId }: FoundSecretId): void {
  ids.delete(idKey(role.uuid, hash));
  ids.delete(accessorKey(role.uuid, secretId.accessor));
  const { expirationTime } = secretId;
  if (expirationTime !== undefined) ids.delete(expiryKey(expirationTime, role.uuid, hash));
}

/**
 * Returns the name under which the destruction of a lost secret ID is recorded: by its hash, accessor or role, whichever the
 * request gave.
 */
export function endedName(mount: MountEntry, by: 'hash' | 'accessor' | 'role', value: string): EndedItem {
  return { scope: firstUuid(mount), name: `${by}/${value.toLowerCase()}` };
}

/** Schedules the cleanup of a role's secret IDs, which may be many. Without the role they are invalid immediately. */
export function removeSecretIdsOf(ids: Tx, role: Pick<Role, 'uuid'>): void {
  ids.put(REMOVED_ROLES + role.uuid, EMPTY);
}

/** Like `removeSecretIdsOf`, for a role that is being deleted, on every cluster that has secret IDs of it. */
export async function removeSecretIdsEverywhere(
  at: Parameters<typeof secretIdsOf>[0],
  role: Role,
): Promise<void> {
  removeSecretIdsOf(secretIdsOf(at, role), role);
  if (role.localSecretIds && !at.mount.local) await addTombstone(at.tx, 'approle', role.uuid);
}

export async function isClearingSecretIdsOf(ids: ReadTx, role: Pick<Role, 'uuid'>): Promise<boolean> {
  return (await ids.get(REMOVED_ROLES + role.uuid)) !== undefined;
}

export async function hasRemovedRoles(ids: ReadTx): Promise<boolean> {
  return (await ids.scan(REMOVED_ROLES, 1)).length > 0;
}

/** Deletes at most `idsMax` secret IDs of one deleted role. */
export async function clearRemovedRole(ids: Tx, idsMax: number): Promise<void> {
  const [removed] = await ids.scan(REMOVED_ROLES, 1);
  if (removed === undefined) return;
  const uuid = removed.slice(REMOVED_ROLES.length);
  const keys = await ids.scan(idKey(uuid, ''), idsMax);
  await Promise.all(keys.map((key) => removeAt(ids, uuid, key.slice(idKey(uuid, '').length))));
  if (keys.length < idsMax) ids.delete(removed);
}

/** Returns the index rows after `after` that are due by `now`. */
export async function expiredSecretIds(
  ids: ReadTx,
  now: number,
  limit: number,
  after?: string,
): Promise<readonly string[]> {
  const isDue = (key: string) => Number(key.split('/')[1]) <= now;
  // Usually nothing is due, and the first row shows that.
  if (after === undefined && !(await ids.scan(EXPIRES, 1)).some(isDue)) return [];
  return (await ids.scan(EXPIRES, limit, after)).filter(isDue);
}

/**
 * Deletes the given expiry rows with their secret IDs, and returns their number. A custom secret ID that has been registered
 * again since is kept.
 */
export async function clearExpired(ids: Tx, keys: readonly string[]): Promise<number> {
  await Promise.all(
    keys.map(async (key) => {
      const [, , uuid = '', hash = ''] = key.split('/');
      const secretId = await getJson<SecretId>(ids, idKey(uuid, hash));
      if (secretId?.expirationTime !== undefined && expiryKey(secretId.expirationTime, uuid, hash) === key)
        removeSecretId(ids, { uuid }, { hash, secretId });
      else ids.delete(key);
    }),
  );
  return keys.length;
}

/** Whether a stored key is in the expiry index of an AppRole mount. */
export function isSecretIdExpiryKey(key: string): boolean {
  return STORED_EXPIRES.test(key);
}

/** Whether a storage key is that of the expiry of a secret ID which was over at `time`. */
export function isSecretIdExpiredAt(key: string, time: number): boolean {
  return isSecretIdExpiryKey(key) && Number(key.replace(STORED_EXPIRES, '').split('/', 1)[0]) <= time;
}

async function removeAt(ids: Tx, uuid: string, hash: string): Promise<void> {
  const secretId = await getJson<SecretId>(ids, idKey(uuid, hash));
  if (secretId !== undefined) removeSecretId(ids, { uuid }, { hash, secretId });
}

export function idKey(roleUuid: string, hash: string): string {
  return `${SECRET_IDS}${roleUuid}/id/${hash}`;
}

function accessorKey(roleUuid: string, accessor: string): string {
  return `${SECRET_IDS}${roleUuid}/accessor/${accessor}`;
}

/** 15 digits of milliseconds reach the year 33658, so text order is time order. */
function expiryKey(time: number, roleUuid: string, hash: string): string {
  return `${EXPIRES}${String(Math.floor(time)).padStart(15, '0')}/${roleUuid}/${hash}`;
}
