/**
 * Puts back the roles, with their role IDs, and the secret IDs that a failover lost. `lost` is the stranded version, and `here`
 * this cluster's. The role ID index is rebuilt, because each cluster may have generated its own salt.
 */

import { isObject } from '@holdfast/api/values';
import type { Slot } from '../../../base/memory.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { wasEnded } from '../../../model/logical/ended-marks.ts';
import {
  copyingBy,
  type LostRows,
  namedRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
  type PutBackPlan,
  REVOKES,
  type Restriction,
  unlessWidened,
  usesLeft,
  versionsOf,
} from '../../../model/logical/lost-writes.ts';
import { mountPrefix } from '../../../model/mounts/mount.ts';
import { getJson, parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { deleteRole, putRole, ROLES, type Role } from './role.ts';
import {
  addSecretId,
  endedName,
  findByHash,
  idKey,
  isClearingSecretIdsOf,
  loginDigestOf,
  removeSecretId,
  removeSecretIdsEverywhere,
  type SecretId,
  secretIdsOf,
} from './secret-id.ts';

export const SECRET_ID: RegExp = /^secret-id\/([^/]+)\/id\/(.+)$/;

/** The most secret IDs of a deleted role that one transaction examines. With more, the role waits for an operator. */
const ORPHANS_MAX = 1000;

const PERHAPS_DESTROYED =
  'a client destroyed a secret ID that this cluster could not record, and it may be this one';

/** Caches role names by UUID, for the lost rows of one mount as one request has read them. */
const ROLE_NAMES: Slot<{ names?: Promise<ReadonlyMap<string, string>> }> = { create: () => ({}) };

/** The put-back rule for roles. It also updates the role ID index. */
export const rolePutBack: PutBack = {
  ...namedRows('role', ROLES, 'role/'),
  async restrictions(at, rows, plan) {
    const replaced = await replacedRoleId(at, rows);
    const ofRole = [...(await orphanedSecretIds(at, rows)), ...(await unlessWidened(at, rows, plan))];
    if (replaced === undefined) return ofRole;
    const { here, roleId } = replaced;
    const narrow = () => putRole(at.view, at.env, { ...here, roleId }, here);
    return [{ kind: 'role-id', isCredential: true, narrow: at.isDisplaced ? undefined : narrow }, ...ofRole];
  },
  async revivedLogins(at, rows) {
    const { name } = (await replacedRoleId(at, rows))?.here ?? {};
    return name === undefined ? undefined : ({ metadata }) => metadata['role_name'] === name;
  },
  plan: copyingBy(async (at, rows) => {
    const { lost, here } = await versionsOf<Role>(at, rows);
    // The secret IDs that are not yet cleared would become valid again.
    if (lost !== undefined && (await isClearingSecretIdsOf(secretIdsOf(at, lost), lost)))
      throw badRequest('this cluster is still removing the secret IDs of the deleted role; try again');
    if (here !== undefined && here.uuid !== lost?.uuid) await removeSecretIdsEverywhere(at, here);
    if (lost !== undefined) await putRole(at.view, at.env, lost, here);
    else if (here !== undefined) await deleteRole(at.view, at.env, here);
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
  async restrictions(at, rows) {
    const { lost, here, remove } = await secretIdsIn(at, rows);
    if (here === undefined || isCreatedHere(at, here)) return [];
    // A client may register the same text again. The lost secret ID is then another grant, and only the old one ends.
    const isOther = lost !== undefined && lost.accessor !== here.accessor;
    return [isOther ? { isCredential: true, narrow: remove } : REVOKES];
  },
  async revivedLogins(at, rows) {
    const { lost, here, hash } = await secretIdsIn(at, rows);
    // It was valid until it expired. The token of a lost login that used it up is lost too, so its client has rightly logged in again.
    if (lost !== undefined || at.isUsedUp || (here !== undefined && isCreatedHere(at, here)))
      return undefined;
    const [role, digest] = [await roleNameOf(at, rows), loginDigestOf(hash)];
    return ({ metadata, internal }) => {
      // Releases up to 0.5.0 do not record the secret ID of a login.
      const used = isObject(internal) ? internal['secretId'] : undefined;
      return used === undefined ? here !== undefined && metadata['role_name'] === role : used === digest;
    };
  },
};

/** Returns the role and its lost role ID, if the lost writes replaced that of this cluster's role. */
async function replacedRoleId(at: PutBackContext, rows: LostRows) {
  const { lost, here } = await versionsOf<Role>(at, rows);
  const isReplaced =
    at.untouched && here !== undefined && lost?.uuid === here.uuid && lost.roleId !== here.roleId;
  return isReplaced ? { here, roleId: lost.roleId } : undefined;
}

/**
 * The secret IDs of a deleted role end, also if the role stays because either cluster has written it again. The lost writes may
 * lack their deletions, which follow in the background. Those that this cluster has issued since remain.
 */
async function orphanedSecretIds(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const { env, untouched, wasDeleted, isNew, since = Number.POSITIVE_INFINITY } = at;
  const { lost, here } = await versionsOf<Role>(at, rows);
  if (!wasDeleted || isNew || here === undefined || here.uuid === lost?.uuid) return [];
  if (lost === undefined && untouched) return [];
  const ids = secretIdsOf(at, here);
  const prefix = idKey(here.uuid, '');
  const keys = await ids.scan(prefix, ORPHANS_MAX + 1);
  if (keys.length > ORPHANS_MAX) return [{ kind: 'secret-id', isCredential: true }];
  const found = await Promise.all(keys.map((one) => findByHash(ids, env, here, one.slice(prefix.length))));
  const orphans = found.flatMap((one) => (one && one.secretId.creationTime < since ? one : []));
  const narrow = () => {
    for (const orphan of orphans) removeSecretId(ids, here, orphan);
  };
  return orphans.length > 0 ? [{ kind: 'secret-id', isCredential: true, narrow }] : [];
}

async function secretIdsIn({ view, env }: PutBackContext, rows: LostRows) {
  const [key, stored] = onlyRow(rows);
  const [, uuid = '', hash = ''] = SECRET_ID.exec(key) ?? [];
  const found = await findByHash(view, env, { uuid }, hash);
  const remove = () => found && removeSecretId(view, { uuid }, found);
  return { key, uuid, hash, lost: stored && parseJsonEntry<SecretId>(stored), here: found?.secretId, remove };
}

/** Whether a client has registered the secret ID again on this cluster. */
function isCreatedHere({ untouched, since }: PutBackContext, { creationTime }: SecretId): boolean {
  return !untouched && since !== undefined && creationTime >= since;
}

/**
 * Plans the put-back of a secret ID. Logins on both clusters count against its uses. `untouched` means that this cluster has not
 * changed it since the failover. `wasEnded` reports whether a client asked this cluster to destroy it while it was lost.
 */
async function planSecretId(at: PutBackContext, rows: LostRows): Promise<PutBackPlan | undefined> {
  const { view, env, untouched } = at;
  const { key, uuid, hash, lost, here, remove } = await secretIdsIn(at, rows);
  const name = (lost ?? here)?.accessor;
  const same = { action: lost ? 'write' : 'delete', state: 'same', name, apply() {} } as const;
  if (lost === undefined || (lost.expirationTime ?? Number.POSITIVE_INFINITY) <= env.clock.now())
    return here === undefined
      ? same
      : { action: 'delete', state: isCreatedHere(at, here) ? 'conflict' : 'ready', name, apply: remove };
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
