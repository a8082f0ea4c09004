/** A dynamic user as its lease knows it, and its deletion. */
import { getUserState, noteLeftBehind, setUserState, type UserId } from '../../../accounts/serials.ts';
import type { ReadTx } from '../../../barrier/store.ts';
import {
  type Change,
  DirectoryFailure,
  type DirectorySession,
  failedAs,
  RESULT,
} from '../../../base/directories.ts';
import { badRequest } from '../../../base/refusal.ts';
import { asRoot } from '../../../directory/root.ts';
import type { World } from '../../../logical/reach.ts';
import { getRootOfUsers } from './kept.ts';
import { getRole, type Role } from './role.ts';
import { changesOf, isPlainName, type Values } from './templates.ts';

/** Its `password` is empty unless the deletion needs it. */
export type User = UserId &
  Values & {
    readonly kind: 'user';
    /** As the role had it when the user was created. */
    readonly deletion: string;
    /** Its name carries a mark, so no entry of anybody else has it. */
    readonly isUnique: boolean;
  };

/** Active Directory's ERROR_MEMBER_NOT_IN_ALIAS. */
const NO_MEMBER = /\b00000561\b/;

export function checkUsername(name: string): void {
  if (!isPlainName(name))
    throw badRequest(
      'invalid username template: the name is empty, too long, or has characters that are special in a DN',
    );
}

/** Tries every change, and then throws what was refused. Whatever is gone already counts as removed. */
export async function undo(session: DirectorySession, changes: readonly Change[]): Promise<void> {
  const refusals: string[] = [];
  for (const change of changes) {
    await session.change(change).catch((error: unknown) => {
      if (!failedAs(error, 'refused')) throw error;
      const isGone =
        NO_MEMBER.test(error.message) ||
        error.code === RESULT.noSuchObject ||
        error.code === RESULT.noSuchAttribute;
      if (!isGone) refusals.push(`${change.kind} ${change.dn}: ${error.message}`);
    });
  }
  if (refusals.length > 0) throw new DirectoryFailure('refused', refusals.join('; '));
}

export async function deleteUser(world: World, user: User): Promise<void> {
  const [root, state] = await world.read(
    async (view) => [await getRootOfUsers(view), await getUserState(view, user)] as const,
  );
  // The configuration outlasts its users. A name that others may have is deleted only while the engine knows it as its own.
  if (state === undefined && (root === undefined || !user.isUnique)) return;
  if (root === undefined) throw badRequest('missing LDAP configuration');
  const changes = changesOf(world.env, 'deletion_ldif', user.deletion, user);
  await asRoot(world, root, (session) => undo(session, changes));
  await world.write(async (view) => {
    // A deletion may only disable the entry.
    if (user.isUnique && !changes.some(({ kind }) => kind === 'delete')) noteLeftBehind(view, user);
    setUserState(view, user, undefined);
  });
}

export async function roleToRenew(view: ReadTx, user: User): Promise<Role> {
  const role = await getRole(view, user.role);
  if (role === undefined) throw badRequest('unable to renew: role does not exist');
  return role;
}
