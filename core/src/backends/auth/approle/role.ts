/**
 * A role as it is stored, below the mount's own storage:
 *   salt                                      key of the HMAC of role ids: without bind_secret_id they are secrets
 *   role/<name>                               Role
 *   role-id/<HMAC of the role id>             name of the role
 * Its secret IDs are stored beside it, or only on this cluster (secret-id.ts).
 */

import { approleRole } from '@holdfast/api/endpoints/approle';
import { fromBase64, toBase64, toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { lowerUuid, uuid } from '../../../base/ids.ts';
import { CREDENTIAL_BYTES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson, getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { TokenSettings } from '../old-token-fields.ts';
import { roleName } from '../role-name.ts';

const field = rowsOf(approleRole.fields);

export const OPTION_FIELDS = {
  bindSecretId: field('bind_secret_id', { vault: SAME, default: true }),
  secretIdBoundCidrs: field('secret_id_bound_cidrs', {
    vault: SAME,
    show: (list) => (list.length ? list : null),
  }),
  /** 0 sets no limit, in both. */
  secretIdNumUses: field('secret_id_num_uses', { vault: SAME }),
  secretIdTtlMs: field('secret_id_ttl', { vault: SAME }),
};

export type RoleOptions = Entry<typeof OPTION_FIELDS> & TokenSettings;

export type Role = RoleOptions & {
  /** The role name, in lower case. */
  readonly name: string;
  /** Part of the keys of its secret IDs, so that a later role of the same name does not inherit them. */
  readonly uuid: string;
  readonly roleId: string;
  /** Key of the HMAC of its secret IDs, in base64: the text of a UUID, or 32 random bytes in a role of 0.4.0 and earlier. */
  readonly key: string;
  /** Whether its secret IDs are stored under `local/`. */
  readonly localSecretIds: boolean;
};

export const ROLES = 'role/';
export const ROLE_IDS = 'role-id/';
export const SALT = 'salt';
const SALT_BYTES = 32;

/** The role `given` (in any case), or undefined. */
export function getRole(view: ReadTx, given: string): Promise<Role | undefined> {
  return getJson<Role>(view, ROLES + roleName(given));
}

export function noSuchRole(given: string): string {
  return `role ${JSON.stringify(given)} does not exist`;
}

/** Returns the role that has `roleId`, or undefined. */
export async function roleOfId(view: ReadTx, env: Env, roleId: string): Promise<Role | undefined> {
  const salt = await getFrozenJson<string>(view, SALT);
  if (salt === undefined) return undefined;
  const nameOf = (id: string) => getFrozenJson<string>(view, ROLE_IDS + keyedHash(env, salt, id));
  // A custom ID is stored exactly as it was given.
  const name = (await nameOf(roleId)) ?? (await nameOf(lowerUuid(roleId)));
  return name === undefined ? undefined : getFrozenJson<Role>(view, ROLES + name);
}

/** Generates a new role's UUID and HMAC key. The key is text with 128 random bits, because Vault can store no other kind. */
export function newIdentity(env: Env): Pick<Role, 'uuid' | 'key'> {
  return { uuid: uuid(env.entropy), key: toBase64(utf8(uuid(env.entropy))) };
}

/**
 * Stores `role` and indexes its role ID. Throws Refusal 400 if the role has no login constraint, or if another role has the role
 * ID.
 */
export async function putRole(view: Tx, env: Env, role: Role, before: Role | undefined): Promise<void> {
  const { bindSecretId, secretIdBoundCidrs, token, roleId } = role;
  if (!bindSecretId && secretIdBoundCidrs.length === 0 && token.boundCidrs.length === 0) {
    throw badRequest('at least one constraint should be enabled on the role');
  }
  if (roleId !== before?.roleId) {
    checkCredential('role_id', roleId);
    const salt = await ensureSalt(view, env);
    const key = ROLE_IDS + keyedHash(env, salt, roleId);
    const holder = await getJson<string>(view, key);
    if (holder !== undefined && holder !== role.name) throw badRequest('role_id already in use');
    if (before !== undefined) view.delete(ROLE_IDS + keyedHash(env, salt, before.roleId));
    putJson(view, key, role.name);
  }
  putJson(view, ROLES + role.name, role);
}

export async function deleteRole(view: Tx, env: Env, role: Role): Promise<void> {
  view.delete(ROLE_IDS + keyedHash(env, await ensureSalt(view, env), role.roleId));
  view.delete(ROLES + role.name);
}

/** Refusal 400 for a text that is too long to be a role id or a secret id. */
export function checkCredential(field: string, text: string): void {
  if (utf8(text).length > CREDENTIAL_BYTES_MAX) {
    throw badRequest(`${field} is longer than maximum of ${CREDENTIAL_BYTES_MAX} bytes`);
  }
}

/** Hex HMAC-SHA-256 of `text` with a stored key. */
export function keyedHash(env: Env, key: string, text: string): string {
  const bytes = fromBase64(key);
  if (bytes === undefined) throw new Error('a key of the approle auth method is damaged');
  return toHex(env.crypto.macKey(bytes).mac(utf8(text)));
}

/** Stores the salt, in base64. It must not change while roles exist. */
export function putSalt(view: Tx, salt: string): void {
  putJson(view, SALT, salt);
}

export async function ensureSalt(view: Tx, env: Env): Promise<string> {
  const stored = await getJson<string>(view, SALT);
  if (stored !== undefined) return stored;
  const salt = toBase64(env.entropy.bytes(SALT_BYTES));
  putSalt(view, salt);
  return salt;
}
