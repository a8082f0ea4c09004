/**
 * Put-back for the userpass auth method: reapplies writes to users that a failover lost. `lost` is the user as the former primary
 * left it, and `here` this cluster's. The password and the token settings are separate restrictions, so that a replaced password
 * ends whatever else either cluster has changed.
 */

import { sameJson } from '../../../base/json.ts';
import {
  copyRows,
  type LostRows,
  nameBelow,
  namedRows,
  type PutBack,
  type PutBackContext,
  RESTRICTS,
  REVOKES,
  type Restriction,
  versionsOf,
} from '../../../model/logical/lost-writes.ts';
import { roleOnlyNarrows, roleOnlyWidens } from '../../../model/policy/widening.ts';
import { DUMMY_HASH, getUser, putUser, USERS, type User } from './user.ts';

/** How much earlier than its commit a handler may have read the clock. */
const COMMIT_MS_MAX = 1000;

export const userpassPutBack: PutBack = {
  ...namedRows('user', USERS, 'users/'),
  async plan(at, rows) {
    const { lost, here } = await usersOf(at, rows);
    return { ...(await copyRows(at, rows)), ...(sameJson(lost, here) && { state: 'same' }) };
  },
  restrictions,
  async revivedLogins(at, rows) {
    const users = await usersOf(at, rows);
    const until = revivedUntil(at, users);
    if (until === undefined) return undefined;
    return ({ metadata, creationTime }) => metadata['username'] === users.name && creationTime < until;
  },
};

type Users = { readonly name: string; readonly lost: User | undefined; readonly here: User | undefined };

async function usersOf(at: PutBackContext, rows: LostRows): Promise<Users> {
  return { name: nameBelow(USERS, rows), ...(await versionsOf<User>(at, rows)) };
}

/**
 * Returns the time until which this cluster has accepted a password that the lost writes ended: infinity if it still does.
 * Undefined if they ended none, or if that is unknown.
 */
function revivedUntil(
  { untouched, isNew, since }: PutBackContext,
  { lost, here }: Users,
): number | undefined {
  if (isNew || (lost !== undefined && lost.passwordHash === here?.passwordHash)) return undefined;
  if (untouched) return Number.POSITIVE_INFINITY;
  const [theirs, ours] = [lost?.passwordTime ?? 0, here?.passwordTime ?? 0];
  if (since === undefined) return theirs > ours ? Number.POSITIVE_INFINITY : undefined;
  const isReplaced = theirs >= since - COMMIT_MS_MAX && theirs !== ours;
  if (lost !== undefined && !isReplaced) return undefined;
  if (ours >= since) return ours;
  return here === undefined || ours > 0 || isReplaced ? Number.POSITIVE_INFINITY : undefined;
}

async function restrictions(at: PutBackContext, rows: LostRows): Promise<readonly Restriction[]> {
  const { tx, view, untouched, wasDeleted, isDisplaced } = at;
  const users = await usersOf(at, rows);
  const { name, lost, here } = users;
  if (here === undefined) return [];
  const change = (fields: Partial<User>) => async () =>
    putUser(view, name, { ...((await getUser(view, name)) ?? here), ...fields });
  const isRevived = revivedUntil(at, users) === Number.POSITIVE_INFINITY;
  /** Without a time, nothing tells which cluster has set the password. */
  const isDoubtful = here.passwordTime === undefined;
  const disable = change({ passwordHash: DUMMY_HASH });
  if (lost === undefined)
    return [
      untouched
        ? REVOKES
        : isRevived
          ? { isCredential: true, narrow: disable }
          : { isCredential: isDoubtful },
    ];
  const found: Restriction[] = [];
  const { passwordHash, passwordTime, ...settings } = lost;
  const isWider = await roleOnlyWidens(tx, { token: here.token }, { token: lost.token });
  if (isRevived) {
    // A user who was deleted and created again, or changed elsewhere, may be another person, who must not get the rights of the first.
    const narrow = isDisplaced || (wasDeleted && !isWider) ? disable : change({ passwordHash, passwordTime });
    found.push({ kind: 'password', isCredential: true, narrow });
  } else if (
    here.passwordHash !== passwordHash &&
    (isDoubtful || (passwordTime ?? 0) > (here.passwordTime ?? 0))
  )
    // The lost password may be the later one, which only an operator can decide.
    found.push({ kind: 'password', isCredential: true });
  if (isWider) return found;
  const narrows = untouched && (await roleOnlyNarrows(at, { token: here.token }, { token: lost.token }));
  return [...found, narrows ? { narrow: change(settings) } : RESTRICTS];
}
