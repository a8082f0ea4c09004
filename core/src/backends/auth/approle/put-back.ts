/**
 * Puts back the roles, with their role IDs, and the secret IDs that a failover lost. `lost` is the stranded version, and `here`
 * this cluster's. The role ID index is rebuilt, because each cluster may have generated its own salt.
 */

import type { Slot } from '../../../base/memory.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { wasEnded } from '../../../model/logical/ended-marks.ts';
import {
  copyRows,
  grantingRows,
  type LostRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  usesLeft,
} from '../../../model/logical/lost-writes.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { deleteRole, putRole, ROLES, type Role } from './role.ts';
import {
  addSecretId,
  endedName,
  findByHash,
  isClearingSecretIdsOf,
  removeSecretId,
  removeSecretIdsEverywhere,
  type SecretId,
  secretIdsOf,
} from './secret-id.ts';

export const SECRET_ID: RegExp = /^secret-id\/([^/]+)\/id\/(.+)$/;

const PERHAPS_DESTROYED =
  'a client destroyed a secret ID that this cluster could not record, and it may be this one';

/** Caches role names by UUID, for the lost rows of one mount as one request has read them. */
const ROLE_NAMES: Slot<{ names?: Promise<ReadonlyMap<string, string>> }> = { create: () => ({}) };

/** The put-back rule for roles. It also updates the role ID index. */
export const rolePutBack: PutBack = {
  ...grantingRows('role', ROLES, 'role/'),
  plan: async (at, rows) => ({
    ...(await copyRows(at, rows)),
    async apply() {
      const [key, lost] = onlyRow(rows);
      await replaceRole(at, await getJson<Role>(at.view, key), lost && parseJsonEntry<Role>(lost));
    },
  }),
};

/**
 * The put-back rule for secret IDs. A lost write to a secret ID that still exists here used or destroyed it, so `restrictions`
 * reports it as a revived credential.
 */
export const secretIdPutBack: PutBack = {
  kind: 'secret-id',
  needs: [ROLES],
  withMount: true,
  pathOf: (key) => (SECRET_ID.test(key) ? key : undefined),
  locate: async (at, rows) => `role/${(await roleNameOf(at, rows)) ?? '-'}/secret-id`,
  plan: planSecretId,
  otherwise: 'The role of these secret IDs was deleted.',
  restrictions: async (at, rows) =>
    (await at.view.get(onlyRow(rows)[0])) === undefined ? [] : [{ isCertain: true }],
};

async function replaceRole(
  at: PutBackContext,
  here: Role | undefined,
  lost: Role | undefined,
): Promise<void> {
  // The secret IDs that are not yet cleared would become valid again.
  if (lost !== undefined && (await isClearingSecretIdsOf(secretIdsOf(at, lost), lost)))
    throw badRequest('this cluster is still removing the secret IDs of the deleted role; try again');
  if (here !== undefined && here.uuid !== lost?.uuid) await removeSecretIdsEverywhere(at, here);
  if (lost !== undefined) await putRole(at.view, at.env, lost, here);
  else if (here !== undefined) await deleteRole(at.view, at.env, here);
}

/**
 * Plans the put-back of a secret ID. Logins on both clusters count against its uses. `untouched` means that this cluster has not
 * changed it since the failover. `wasEnded` reports whether a client asked this cluster to destroy it while it was lost.
 */
async function planSecretId(at: PutBackContext, rows: LostRows): Promise<PutBackPlan | undefined> {
  const { view, env, untouched } = at;
  const [key, stored] = onlyRow(rows);
  const [, uuid = '', hash = ''] = SECRET_ID.exec(key) ?? [];
  const lost = stored && parseJsonEntry<SecretId>(stored);
  const found = await findByHash(view, env, { uuid }, hash);
  const here = found?.secretId;
  const name = (lost ?? here)?.accessor;
  const remove = () => found && removeSecretId(view, { uuid }, found);
  const same = { action: lost ? 'write' : 'delete', state: 'same', name, apply() {} } as const;
  if (lost === undefined || (lost.expirationTime ?? Number.POSITIVE_INFINITY) <= env.clock.now())
    return here === undefined ? same : { action: 'delete', state: 'ready', name, apply: remove };
  if (await isClearingSecretIdsOf(view, { uuid })) return undefined;
  const roleName = await roleNameOf(at, rows);
  if (roleName === undefined) return undefined;
  const store = async (secretId: SecretId) => {
    if ((await getJson<Role>(rolesOf(at), ROLES + roleName))?.uuid !== uuid)
      throw badRequest(`this cluster lacks its role: put back the role "${roleName}" first`);
    remove();
    await addSecretId(view, env, { uuid }, { hash, secretId });
  };
  // A secret ID that this cluster has destroyed or used up is never put back.
  if (here === undefined && !untouched) return same;
  if (here === undefined) {
    const marks = [
      await wasEnded(at, endedName(at.mount, 'hash', hash)),
      await wasEnded(at, endedName(at.mount, 'accessor', `${roleName}/${lost.accessor}`)),
    ];
    if (marks.includes('yes')) return same;
    if (marks.includes('perhaps') || (await wasEnded(at, endedName(at.mount, 'role', roleName))) !== 'no')
      return {
        action: 'write',
        state: 'conflict',
        danger: PERHAPS_DESTROYED,
        name,
        apply: () => store(lost),
      };
  }
  if (here?.accessor !== lost.accessor)
    return { action: 'write', state: untouched ? 'ready' : 'conflict', name, apply: () => store(lost) };
  const first = at.firstVersions.get(key);
  const numUses = usesLeft(
    here.numUses,
    (first ? parseJsonEntry<SecretId>(first) : lost).numUses,
    lost.numUses,
  );
  if (at.wasPutBack || lost.numUses === 0 || at.isNew) return same;
  return {
    action: 'write',
    state: 'ready',
    name,
    apply: () => (numUses > 0 ? store({ ...here, numUses }) : remove()),
  };
}

/** Returns the storage that holds the mount's roles. Local secret IDs are stored separately from it. */
function rolesOf({ tx, mount }: PutBackContext) {
  return viewOf(tx, mountPrefix(mount));
}

async function roleNameOf(at: PutBackContext, rows: LostRows): Promise<string | undefined> {
  const known = at.related.memory.of(ROLE_NAMES);
  known.names ??= readRoleNames(at);
  return (await known.names).get(SECRET_ID.exec(onlyRow(rows)[0])?.[1] ?? '');
}

async function readRoleNames(at: PutBackContext): Promise<ReadonlyMap<string, string>> {
  const view = rolesOf(at);
  const pace = paceOf(at.env);
  const names = new Map<string, string>();
  for (const stored of at.related.values()) {
    const role = stored && parseJsonEntry<Role>(stored);
    if (role !== undefined) names.set(role.uuid, role.name);
    await pace();
  }
  for (const name of await view.list(ROLES)) {
    const role = await getJson<Role>(view, ROLES + name);
    if (role !== undefined) names.set(role.uuid, role.name);
    await pace();
  }
  return names;
}
