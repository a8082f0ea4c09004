/** Secret ids that a former primary destroyed or used up, and roles that it deleted. */
import { getJson } from '../../barrier/json-entry.ts';
import type { FindRevived, Mending, RevivedCredential } from '../../logical/lost-writes.ts';
import { deleteRole, ROLES, type Role } from './role.ts';
import { findByHash, removeSecretId, removeSecretIdsOf, secretIdsOf } from './secret-id.ts';

export const approleRevived: FindRevived = async (at, key, lost) => {
  if (lost !== undefined) return undefined;
  if (key.startsWith(ROLES)) return at.untouched ? revivedRole(at, key) : undefined;
  const [, uuid, hash] = /^secret-id\/([^/]+)\/id\/(.+)$/.exec(key) ?? [];
  if (uuid === undefined || hash === undefined) return undefined;
  const found = await findByHash(at.view, at.env, { uuid }, hash);
  return (
    found && {
      kind: 'secret-id',
      name: found.secretId.accessor,
      revoke: () => removeSecretId(at.view, { uuid }, found),
    }
  );
};

async function revivedRole(at: Mending, key: string): Promise<RevivedCredential | undefined> {
  const role = await getJson<Role>(at.view, key);
  if (role === undefined) return undefined;
  return {
    kind: 'role',
    name: role.name,
    revoke() {
      removeSecretIdsOf(secretIdsOf(at, role), role);
      return deleteRole(at.view, at.env, role);
    },
  };
}
