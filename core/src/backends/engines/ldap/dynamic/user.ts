/** A dynamic LDAP user as its lease records it, and its deletion. */

import { toHex } from '../../../../base/bytes.ts';
import {
  type Change,
  DirectoryFailure,
  type DirectorySession,
  failedAs,
  RESULT,
} from '../../../../base/directories.ts';
import { badRequest } from '../../../../base/refusal.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { refuseDeleted } from '../../../accounts/found-users.ts';
import { mayLag } from '../../../accounts/lag.ts';
import { getUserState, noteLeftBehind, setUserState, type UserId } from '../../../accounts/serials.ts';
import { type Root, urlsIn } from '../../../directory/connection.ts';
import { asRoot } from '../../../directory/root.ts';
import { find } from '../../../directory/session.ts';
import { getRootOfUsers } from './kept.ts';
import { getRole, type Role } from './role.ts';
import { changesOf, isPlainName, type Values } from './templates.ts';

/** Its `password` is empty unless the deletion needs it. */
export type User = UserId &
  Values & {
    readonly kind: 'user';
    /** The role's deletion_ldif when the user was created. */
    readonly deletion: string;
    /** True if its name contains a keyed hash that only this mount generates, so that no unrelated entry has it. */
    readonly isUnique: boolean;
  };

/** Throws Refusal 400 unless a generated name is safe in a DN. */
export function checkUsername(name: string): void {
  if (!isPlainName(name))
    throw badRequest(
      'invalid username template: the name is empty, too long, or has characters that are special in a DN',
    );
}

/** Tries every change, and then throws what was refused. Anything that no longer exists counts as removed. */
export async function undo(session: DirectorySession, root: Root, changes: readonly Change[]): Promise<void> {
  const refusals: string[] = [];
  for (const change of changes) {
    await session.change(change).catch(async (error: unknown) => {
      if (!failedAs(error, 'refused')) throw error;
      if (!(await isTargetMissing(session, root, change, error.code)))
        refusals.push(`${change.kind} ${change.dn}: ${error.message}`);
    });
  }
  if (refusals.length > 0) throw new DirectoryFailure('refused', refusals.join('; '));
}

/**
 * Whether a failed change's target no longer exists. Active Directory is "unwilling" to remove a member that a group does not
 * have, so the group must be queried.
 */
async function isTargetMissing(
  session: DirectorySession,
  root: Root,
  change: Change,
  code: number | undefined,
): Promise<boolean> {
  const modifications = change.kind === 'modify' ? change.modifications : [];
  const [sole] = modifications.length === 1 ? modifications : [];
  // A record is applied whole or not at all, so a missing value says nothing about its other parts.
  if (code === RESULT.noSuchAttribute) return sole !== undefined && sole.values.length <= 1;
  if (code !== RESULT.unwillingToPerform || sole?.operation !== 'delete') return code === RESULT.noSuchObject;
  const comparisons = sole.values.map((value) => `(${sole.name}=${toHex(value).replace(/../g, '\\$&')})`);
  const query = { base: change.dn, filter: `(|${comparisons.join('')})` };
  return comparisons.length > 0 && (await find(session, root.connection.settings, query)).length === 0;
}

/**
 * Runs the user's deletion_ldif when its lease is revoked, and removes its storage entry. It fails, so that the revocation is
 * retried, while a new user may not have reached this directory server.
 */
export async function deleteUser(external: ExternalContext, user: User): Promise<void> {
  const [root, state] = await external.read(
    async (view) => [await getRootOfUsers(view), await getUserState(view, user)] as const,
  );
  // The configuration is kept for as long as it has users. Without a unique name, the entry is deleted only while the engine has
  // a record of it: the name may belong to someone else.
  if (state === undefined && (root === undefined || !user.isUnique)) return;
  if (root === undefined) throw badRequest('missing LDAP configuration');
  const changes = changesOf(external.env, 'deletion_ldif', user.deletion, user);
  await asRoot(external, root, async (session) => {
    const isNew = state === 'leased' && mayLag(external.env, user.issueTime);
    const missing = isNew ? await unreplicated(session, root, changes) : undefined;
    await undo(session, root, changes);
    if (missing !== undefined)
      throw new DirectoryFailure(
        'refused',
        `the entry ${missing} is new, and may not have reached this server yet`,
      );
  });
  await external.write(async (view) => {
    // A deletion may only disable the entry.
    if (user.isUnique && !changes.some(({ kind }) => kind === 'delete')) noteLeftBehind(view, user);
    setUserState(view, user, undefined);
  });
}

/**
 * Returns the DN to delete if this server lacks the entry and the directory has replicas. The entry of a new user may not have
 * been replicated here yet.
 */
async function unreplicated(
  session: DirectorySession,
  { connection: { settings } }: Root,
  changes: readonly Change[],
): Promise<string | undefined> {
  const dn = changes.findLast(({ kind }) => kind === 'delete')?.dn;
  const hasReplicas = settings.schema === 'ad' || urlsIn('url', settings.url).length > 1;
  return dn !== undefined && hasReplicas && (await find(session, settings, { base: dn })).length === 0
    ? dn
    : undefined;
}

/** Returns the role whose TTLs apply to a renewal. Throws Refusal 400 if the user or the role is deleted. */
export async function roleToRenew(view: ReadTx, user: User): Promise<Role> {
  await refuseDeleted(view, user);
  const role = await getRole(view, user.role);
  if (role === undefined) throw badRequest('unable to renew: role does not exist');
  return role;
}
