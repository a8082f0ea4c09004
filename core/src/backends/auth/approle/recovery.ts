/**
 * Recovery of roles and mounts from a snapshot. A secret ID is recovered only with its mount, and only if it was valid until the
 * mount was disabled. `past` is the snapshot, and `later` has the writes made after it. `later.elsewhere` has those that are not
 * part of the mount's own history, such as stranded writes. `here` is the role that exists now, if any.
 */

import { type Bytes, sameValue } from '../../../base/bytes.ts';
import { uuid } from '../../../base/ids.ts';
import {
  type LaterWrite,
  lastStored,
  type RecoverKey,
  type Recovery,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import { type CredentialFields, withReplacements } from '../../../model/logical/replaced-credentials.ts';
import {
  isDeleted,
  lastWritten,
  type RestoreContext,
  type RestoreKey,
  wasDeleted,
} from '../../../model/logical/restore.ts';
import { getJson, jsonEntry, parseJsonEntry, putJson } from '../../../storage/barrier/json-entry.ts';
import { rolePutBack, SECRET_ID } from './put-back.ts';
import { ensureSalt, keyedHash, newIdentity, putRole, ROLE_IDS, ROLES, type Role, SALT } from './role.ts';
import { addSecretId, REMOVED_ROLES, type SecretId } from './secret-id.ts';

const NO_SECRET_IDS = 'Its secret IDs are left out: generate new ones.';

const ROLE_ID: CredentialFields<Role> = { credentials: ['roleId'] };

const ROLE = recoverableDocuments<Role>('role', ROLES, 'role/', {
  embeds: ROLE_ID,
  rules: [rolePutBack],
  changed({ env, here, isCopy }) {
    // A deleted role gets a new UUID. Under its old one, the secret IDs that some cluster has not cleared yet would work again.
    if (here === undefined) return { ...newIdentity(env), ...(isCopy && { roleId: uuid(env.entropy) }) };
    return { uuid: here.uuid, key: here.key, roleId: here.roleId, localSecretIds: here.localSecretIds };
  },
});

/** Recovers a role and indexes its role ID. A role ID that passed to another role after this one was deleted stays with that role. */
export const recoverRole: RecoverKey = async (at, key, value) => {
  const { view, env, past, later } = at;
  const salt = await getJson<string>(past.view, SALT);
  if (value === undefined || salt === undefined) return;
  const role = parseJsonEntry<Role>(await withReplacements(at, key, value, ROLE_ID));
  const indexKey = (roleId: string) => ROLE_IDS + keyedHash(env, salt, roleId);
  const holder = lastStored(later, indexKey(role.roleId), undefined);
  const isTaken = holder !== undefined && parseJsonEntry<string>(holder) !== role.name;
  if (isTaken) at.note(`The role "${role.name}" has a new role ID, because another role took over its own.`);
  const roleId = isTaken ? uuid(env.entropy) : role.roleId;
  putJson(view, key, { ...role, roleId } satisfies Role);
  putJson(view, indexKey(roleId), role.name);
};

/**
 * Recovers a secret ID of a disabled mount, unless it was used up or destroyed after the snapshot, or the mount is recovered as a
 * copy.
 */
export const recoverSecretId: RecoverKey = async ({ view, env, past, later, isCopy }, key, value) => {
  const [, role = '', hash = ''] = SECRET_ID.exec(key) ?? [];
  const removal = REMOVED_ROLES + role;
  const last = value && lastStored(later, key, value);
  const hasEnded =
    hasEndedElsewhere(later, key) ||
    later.writes.get(key)?.some((write) => write.value === undefined) ||
    lastStored(later, removal, await past.view.get(removal)) !== undefined;
  if (last === undefined || hasEnded || isCopy) return;
  await addSecretId(view, env, { uuid: role }, { hash, secretId: parseJsonEntry<SecretId>(last) });
};

/** Whether a former primary or another copy of the mount has used the secret ID, destroyed it, or deleted its role. */
function hasEndedElsewhere({ elsewhere }: RestoreContext['later'], key: string): boolean {
  const isEnd = ({ value }: LaterWrite) => !value || parseJsonEntry<SecretId>(value).numUses !== 0;
  return elsewhere.get(key)?.some(isEnd) || elsewhere.has(REMOVED_ROLES + SECRET_ID.exec(key)?.[1]);
}

/**
 * A restore keeps the last role ID. A deleted role returns with a new UUID, and so without its secret IDs. It stays deleted if its
 * role ID was all that a login needed.
 */
export const restoreRole: RestoreKey = async (at, key, value) => {
  if (value === undefined) return;
  const role = parseJsonEntry<Role>(value);
  const last = parseJsonEntry<Role>(lastStored(at.later, key, value) ?? value);
  const hasEnded = wasDeleted(at, key) || last.uuid !== role.uuid;
  if (hasEnded && !role.bindSecretId) return at.putBack(key, lastWritten(at, key, value));
  const roleId = last.roleId === role.roleId ? role.roleId : await claimRoleId(at, key, last.roleId);
  const kept: Role = { ...role, roleId, ...(hasEnded && newIdentity(at.env)) };
  if (hasEnded || kept.roleId !== role.roleId) await at.putBack(key, jsonEntry(kept));
};

/** A role ID that has passed from one role to another stays with the later one. The other role gets a new one. */
async function claimRoleId(at: RestoreContext, key: string, roleId: string): Promise<string> {
  const { view, env } = at;
  const holder = await getJson<string>(view, ROLE_IDS + keyedHash(env, await ensureSalt(view, env), roleId));
  const other = holder === undefined ? undefined : await getJson<Role>(view, ROLES + holder);
  if (other === undefined) return roleId;
  if (isDeleted(at, key)) return uuid(env.entropy);
  await putRole(view, env, { ...other, roleId: uuid(env.entropy) }, other);
  return roleId;
}

/**
 * A restore keeps a secret ID as the live mount has it. The history would not do: a secret ID that an earlier restore took away
 * may have been destroyed without a write to it.
 */
export const restoreSecretId: RestoreKey = async (at, key, value) => {
  if (value === undefined) return;
  const last = at.live ? await at.live.view.get(key) : lastWritten(at, key, value);
  const accessorOf = (stored: Bytes) => parseJsonEntry<SecretId>(stored).accessor;
  if (last === undefined || accessorOf(last) !== accessorOf(value) || hasEndedElsewhere(at.later, key))
    await at.putBack(key, undefined);
  else if (!sameValue(last, value)) at.view.put(key, last);
};

export const approleRecovery: Recovery = {
  items: () => [ROLE],
  caveat({ later, isCopy }) {
    if (!later.isKnown) return `${NO_SECRET_IDS} Its role IDs are those of the snapshot.`;
    return isCopy ? NO_SECRET_IDS : undefined;
  },
};
