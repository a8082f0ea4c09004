/** Destroys a secret ID, by itself or by its accessor. One that works under another role is never taken for a lost one. */

import { isUuid, lowerUuid } from '../../../base/ids.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import { nothingEnded } from '../../../model/logical/ended.ts';
import { NO_CONTENT, type Response, warned } from '../../../model/logical/request.ts';
import { type MountEntry, mountPrefix } from '../../../model/mounts/mount.ts';
import { lostWarning, mayEndUnknown, mayLackWrites, siblingMounts } from '../../../replication/lost-items.ts';
import { getJson } from '../../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { getRole, keyedHash, noSuchRole, ROLES, type Role } from './role.ts';
import {
  endedName,
  type FoundSecretId,
  findByAccessor,
  findSecretId,
  removeSecretId,
  secretIdsOf,
  unknownAccessor,
} from './secret-id.ts';

type Call = Omit<Context, 'fields'> & { readonly fields: { readonly role_name: string } };
type Find = (ids: ReadTx, role: Role) => Promise<FoundSecretId | undefined>;

const ROLES_PER_PAGE = 100;

const OF_OTHER_ROLE = 'the secret ID belongs to another role or auth method, and was not destroyed';

export async function destroySecretId(call: Call, text: string): Promise<Response> {
  const { env, mount, fields } = call;
  const find: Find = (ids, role) => findSecretId(ids, env, role, text);
  const role = await getRole(call.view, fields.role_name);
  if (role === undefined) {
    if (!(await isLost(call, text, find))) throw badRequest(noSuchRole(fields.role_name));
    // Without the role's key the secret ID cannot be recognized later.
    await call.markEnded(endedName(mount, 'role', fields.role_name));
    return warned([lostWarning('role')]);
  }
  if (await remove(call, role, find)) return NO_CONTENT;
  if (await isInUse(call, text, find)) throw badRequest(OF_OTHER_ROLE);
  for (const one of new Set([text, lowerUuid(text)]))
    await call.markEnded(endedName(mount, 'hash', keyedHash(env, role.key, one)));
  // Vault and every release answer 204.
  return warned([nothingEnded('secret ID of this role')]);
}

export async function destroyByAccessor(call: Call, accessor: string): Promise<Response> {
  const { env, mount, fields } = call;
  const find: Find = (ids, role) => findByAccessor(ids, env, role, accessor);
  const role = await getRole(call.view, fields.role_name);
  if (role !== undefined && (await remove(call, role, find))) return NO_CONTENT;
  if (!isUuid(accessor) || !(await isLost(call, accessor, find)))
    throw role ? new Refusal(404, unknownAccessor(accessor)) : badRequest(noSuchRole(fields.role_name));
  await call.markEnded(endedName(mount, 'accessor', `${fields.role_name}/${accessor}`));
  return warned([lostWarning(role ? 'secret ID' : 'role')]);
}

async function remove(call: Call, role: Role, find: Find): Promise<boolean> {
  const ids = secretIdsOf(call, role);
  const found = await find(ids, role);
  if (found !== undefined) removeSecretId(ids, role, found);
  return found !== undefined;
}

async function isLost(call: Call, given: string, find: Find): Promise<boolean> {
  return (
    (await mayLackWrites(call, call.mount)) && !(await isInUse(call, given, find)) && mayEndUnknown(call)
  );
}

async function isInUse(call: Call, given: string, find: Find): Promise<boolean> {
  const mounts = [call.mount];
  // A custom secret ID may be guessable, and the answer must not confirm a guess about another mount.
  if (isUuid(given)) for await (const other of siblingMounts(call)) mounts.push(other);
  return isInAnyRole(call, mounts, find);
}

/** It searches every role, because a success must not leave the secret ID working. */
async function isInAnyRole(call: Call, mounts: readonly MountEntry[], find: Find): Promise<boolean> {
  const pace = paceOf(call.env);
  for (const mount of mounts) {
    const tx = inNamespace(call.tx, mount.namespace);
    const view = viewOf(tx, mountPrefix(mount));
    const hasIt = async (key: string) => {
      const role = await getJson<Role>(view, key);
      return role !== undefined && (await find(secretIdsOf({ tx, view, mount }, role), role)) !== undefined;
    };
    for (let after: string | undefined; ; ) {
      await pace();
      const keys = await view.scan(ROLES, ROLES_PER_PAGE, after);
      if ((await Promise.all(keys.map(hasIt))).includes(true)) return true;
      if (keys.length < ROLES_PER_PAGE) break;
      after = keys.at(-1);
    }
  }
  return false;
}
