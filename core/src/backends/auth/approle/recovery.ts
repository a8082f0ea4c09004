/** Roles and mounts from a snapshot. A secret ID returns only with its mount, and only if it was valid until the disable. */

import { uuid } from '../../../base/ids.ts';
import { type Carry, documents, lastStored, type Recovery } from '../../../model/logical/recovery.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { rolePutBack, SECRET_ID } from './put-back.ts';
import { newIdentity, ROLES, type Role } from './role.ts';
import { addSecretId, REMOVED_ROLES, type SecretId } from './secret-id.ts';

const ROLE = documents<Role>('role', ROLES, 'role/', {
  rules: [rolePutBack],
  changed({ env, here, isCopy }) {
    // Under its old UUID, the secret IDs that some cluster has not cleared yet would work again.
    if (here === undefined) return { ...newIdentity(env), ...(isCopy && { roleId: uuid(env.entropy) }) };
    return { uuid: here.uuid, key: here.key, roleId: here.roleId, localSecretIds: here.localSecretIds };
  },
});

export const carrySecretId: Carry = async ({ view, env, past, later, isCopy }, key, value) => {
  const [, role = '', hash = ''] = SECRET_ID.exec(key) ?? [];
  const removal = REMOVED_ROLES + role;
  const last = value && lastStored(later, key, value);
  const hasEnded =
    later.elsewhere
      .get(key)
      ?.some((write) => !write.value || parseJsonEntry<SecretId>(write.value).numUses !== 0) ||
    later.elsewhere.has(removal) ||
    later.writes.get(key)?.some((write) => write.value === undefined) ||
    lastStored(later, removal, await past.view.get(removal)) !== undefined;
  if (last === undefined || hasEnded || isCopy) return;
  await addSecretId(view, env, { uuid: role }, { hash, secretId: parseJsonEntry<SecretId>(last) });
};

export const approleRecovery: Recovery = {
  items: () => [ROLE],
  caveat: ({ later, isCopy }) =>
    later.isKnown && !isCopy ? undefined : 'Its secret IDs are left out: generate new ones.',
};
