/**
 * The lease of a dynamic database user: renewal and revocation. After a failover, a user is kept until the expiry that the former
 * primary gave its client. The write-ahead lease is the one that is stored before the user is created. A name `isUnique` if it
 * contains a keyed hash that only this engine generates.
 */

import { failedAs } from '../../../base/databases.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { type ExternalContext, type RunExternal, writesMount } from '../../../model/logical/external-call.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { refuseDeleted } from '../../accounts/found-users.ts';
import { currentEpoch } from '../../accounts/seed.ts';
import { getUserState, noteLeftBehind, setUserState, type UserId } from '../../accounts/serials.ts';
import { asRoot } from './account.ts';
import { type Connection, dialectOf, needConnection, purgeRetired } from './connection.ts';
import type { DatabaseUser, OwnUser } from './dialects/dialect.ts';
import { getConnectionOfUsers } from './kept.ts';
import { getRole, type Role } from './role.ts';
import { refuseWith, targetDigest, unlessRefused } from './session.ts';
import type { Users } from './users.ts';

export type User = UserId &
  OwnUser & {
    readonly role: string;
    /** A copy of the role's revocation statements, in case the role is deleted by then. */
    readonly revocation: readonly string[];
    /** No renewal goes beyond it, ms since 1970. */
    readonly maxTime: number;
    /** The `targetDigest` of its connection when it was created. Absent in the leases of version 0.2.0. */
    readonly target?: string;
    /** Only in the write-ahead lease: the expiry that the client is about to receive. */
    readonly intendedEnd?: number;
    /** An external plugin has generated the name. In the write-ahead lease, such a name is ''. */
    readonly isNamedByPlugin?: true;
    /** Its connection uses an external plugin. */
    readonly isExternal?: true;
  };

/** `{{expiration}}` is this much later than the lease's expiry, as in Vault, for a database whose clock is ahead. */
const MARGIN_MS = 5000;
/** Covers the time between the statement and the write of its lease, and rounding to seconds. */
const SLACK_MS = 1000;
/** By default a request waits less than this for the database. */
const CREATION_MS_MAX = 90_000;

/** Returns the value of `{{expiration}}` for a lease that expires at `expireTime`. */
export function expirationFor(expireTime: number): number {
  return Math.ceil(expireTime / 1000) * 1000 + MARGIN_MS;
}

/** Returns the lease's expiry, read back from `{{expiration}}`. A date beyond every lease was a constant in the statements. */
function endInDatabase({ validUntil }: DatabaseUser, maxTime: number): number | undefined {
  if (validUntil === undefined || validUntil > expirationFor(maxTime + CREATION_MS_MAX)) return undefined;
  return validUntil - MARGIN_MS + SLACK_MS;
}

/**
 * Returns the expiry for a user whose lease was lost: its expiry in the database, or else `latestEnd`. A date that is later than
 * `latestEnd` only by rounding is not taken for a renewal.
 */
export function endOfLost(found: DatabaseUser, maxTime: number, latestEnd: number): number {
  const end = endInDatabase(found, maxTime) ?? latestEnd;
  return end > latestEnd + 2 * SLACK_MS ? end : Math.min(end, latestEnd);
}

/** Drops a user, and succeeds if it no longer exists. One that the database will not drop is locked, where possible. */
export async function dropUser(users: Users, statements: readonly string[], user: User): Promise<void> {
  try {
    await users.drop(statements, user);
  } catch (error) {
    if (!failedAs(error, 'refused')) throw error;
    if ((await exists(users, user)) === false) return;
    await users.lock?.(user).catch(unlessRefused);
    throw error;
  }
}

/** Whether the user exists; undefined if the root user may not list users. */
export async function exists(users: Users, { name, isUnique }: User): Promise<boolean | undefined> {
  const similar = await users.list(name).catch(unlessRefused);
  return similar?.some((found) => isUnique || found.name === name || found.name === name.toLowerCase());
}

/** Deletes the user's entry. `isLeft`: its revocation statements left it in the database. */
export async function forgetUser(external: ExternalContext, user: User, isLeft = false): Promise<void> {
  const isWritable = await writesMount(external);
  await external.write(async (view) => {
    if (isLeft) noteLeftBehind(view, user);
    setUserState(view, user, undefined);
    if (isWritable) await purgeRetired(view, user.connection);
  });
}

async function revoke(user: User, external: ExternalContext): Promise<void> {
  const { connection, role, state } = await external.read(async (view) => ({
    connection: await getConnectionOfUsers(view, user.connection),
    role: await getRole(view, user.role),
    state: await getUserState(view, user),
  }));
  // A connection outlasts its users, except those whose leases were put back without it.
  if (connection === undefined) return state === undefined ? undefined : forgetUser(external, user);
  // Without a unique name, the user is dropped only while the engine has a record of it: the name may belong to someone else.
  if (state === undefined && !user.isUnique && !user.isNamedByPlugin) return;
  const { revocation } = role?.connection === user.connection ? role : user;
  const name = (typeof state === 'object' && state.createdAs) || undefined;
  if (name !== undefined)
    await revokeAt(external, connection, revocation, { ...user, name, isUnique: false });
  else if (user.name === '' || (connection.external && user.intendedEnd !== undefined))
    await revokeUnanswered(external, connection, revocation, user);
  else await revokeAt(external, connection, revocation, user);
}

/** Revokes a user for which the plugin's response was lost. The user may not exist, or have another name, and no call can tell. */
async function revokeUnanswered(
  external: ExternalContext,
  connection: Connection,
  revocation: readonly string[],
  user: User,
): Promise<void> {
  // The login distinguishes an outage, which is retried, from a refusal to drop an unknown user.
  if (user.name !== '')
    await asRoot(external, connection, (users) => users.drop(revocation, user).catch(unlessRefused), {
      isFresh: true,
    });
  external.env.log
    .named('database')
    .write('warn', 'a plugin may have created a user that has no lease; check the database', {
      connection: connection.name,
      role: user.role,
      ...(user.name && { username: user.name }),
    });
  await forgetUser(external, user);
}

/**
 * Drops a user whose mount has moved to another namespace. If the database is unreachable from there, the connection may need a
 * socket or a TLS file of the server. It is then retried with the server's access, but only if the connection is unchanged, and
 * only with the statements stored in the lease.
 */
function revokeMoved(user: User, runExternal: RunExternal): Promise<void> {
  return runExternal((external) => revoke(user, external)).catch((error: unknown) => {
    if (!failedAs(error, 'unreached')) throw error;
    const unconfined = async (external: ExternalContext) => {
      const connection = await external.read((view) => getConnectionOfUsers(view, user.connection));
      if (
        connection === undefined ||
        connection.external ||
        targetDigest(external.env, connection) !== user.target
      )
        throw error;
      await revokeAt(external, connection, user.revocation, user);
    };
    return runExternal(unconfined, { asServer: true });
  });
}

async function revokeAt(
  external: ExternalContext,
  connection: Connection,
  revocation: readonly string[],
  user: User,
): Promise<void> {
  const isLeft = await asRoot(external, connection, async (users) => {
    await dropUser(users, revocation, user);
    return revocation.length > 0 && user.isUnique && exists(users, user);
  });
  await forgetUser(external, user, isLeft);
}

async function roleToRenew(view: ReadTx, user: User): Promise<Role> {
  await refuseDeleted(view, user);
  const role = await getRole(view, user.role);
  if (role === undefined)
    throw badRequest(`error during renew: could not find role with name "${user.role}"`);
  return role;
}

async function renew(user: User, expireTime: number, external: ExternalContext): Promise<void> {
  const role = await external.read((view) => roleToRenew(view, user));
  const connection = await external.read((view) => needConnection(view, user.connection));
  if (user.epoch !== currentEpoch(external)) {
    await external.write(async (view) => {
      if ((await getUserState(view, user)) !== undefined)
        setUserState(view, user, { renewedUntil: expireTime });
    });
  }
  if (!connection.external && !dialectOf(connection)?.renew) return;
  await asRoot(external, connection, (users) =>
    users.renew(role.renewal, user.name, expirationFor(expireTime)),
  ).catch(refuseWith('failed to renew user'));
}

/** For a user of an earlier epoch, returns the expiry that a former primary may have given the client, if one is known. */
async function promisedUntil(
  user: User,
  expireTime: number,
  external: ExternalContext,
): Promise<number | undefined> {
  if (user.epoch === currentEpoch(external)) return undefined;
  const state = await external.read((view) => getUserState(view, user));
  if (typeof state === 'object') return state.renewedUntil ?? user.intendedEnd;
  const connection = await external.read((view) => getConnectionOfUsers(view, user.connection));
  if (connection === undefined) return undefined;
  if (dialectOf(connection)?.renew === undefined) return user.intendedEnd;
  const users = await asRoot(external, connection, (all) => all.list(user.name).catch(unlessRefused), {
    isAside: true,
  });
  const found = users?.find(({ name }) => user.isUnique || name === user.name);
  if (found === undefined) return undefined;
  const end = endInDatabase(found, user.maxTime) ?? user.intendedEnd;
  return end !== undefined && end > expireTime + 2 * SLACK_MS ? end : undefined;
}

/** The lease callbacks of the engine. The `internal` data of each lease is a User. */
export const userLeases: NonNullable<Backend['secrets']> = {
  revoke: (user, external) => revoke(user as User, external),
  revokeMoved: (user, runExternal) => revokeMoved(user as User, runExternal),
  renew: (user, expireTime, external) => renew(user as User, expireTime, external),
  serialOf: (user) => user as User,
  times: (user, view) => roleToRenew(view, user as User),
  promisedUntil: (user, expireTime, external) => promisedUntil(user as User, expireTime, external),
};
