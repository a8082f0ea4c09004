/**
 * Changes an account's password, and reconciles the store with the database after a crash or a failover. The new password is
 * stored as pending before it is sent. Each password is derived from the previous one and a salt; it is called that one's
 * successor, and the sequence is a chain. An account that `isOnItsOwn` changes its own password; the root user changes the
 * others.
 */

import { DatabaseFailure, failedAs } from '../../../base/databases.ts';
import { base62 } from '../../../base/ids.ts';
import { type ExternalContext, writesMount } from '../../../model/logical/external-call.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import { exclusively } from '../../accounts/locks.ts';
import {
  isInDoubt,
  type Password,
  replacePassword,
  rotated,
  trustMigrated,
  withActiveSalt,
} from '../../accounts/password.ts';
import { nextRotation, type Schedule } from '../../accounts/schedule.ts';
import { currentEpoch, isLosslessSince } from '../../accounts/seed.ts';
import {
  type Account,
  asRoot,
  denialOf,
  GUESSES_MAX,
  guessPassword,
  isConfirmed,
  recoverAccess,
  storedPassword,
  storeRecoveredPassword,
  successor,
} from './account.ts';
import { dialectOf } from './connection.ts';
import { rotationFailed } from './events.ts';
import { isPrivateKey, publicKeyOf } from './rsa-key.ts';
import { inSession, isTransient } from './session.ts';
import type { Work } from './users.ts';

/** Rotates the account's password now. */
export function rotate(external: ExternalContext, account: Account): Promise<Password> {
  return exclusively(external, account.owner, async () =>
    change(external, account, await reconcile(external, account, account.isOnItsOwn)),
  ).catch(rotationFailed(external, account.owner));
}

/**
 * Reconciles a password that is in doubt (a rotation is pending, or it was last checked in an earlier epoch), and rotates it if
 * due. Returns the time of the next rotation.
 */
export function maintainPassword(
  external: ExternalContext,
  account: Account,
  schedule?: Schedule,
): Promise<number | undefined> {
  const { clock } = external.env;
  const next = async ({ time }: Password) => schedule && nextRotation(external, schedule, time);
  const isDue = async (password: Password) =>
    ((await next(password)) ?? Number.POSITIVE_INFINITY) <= clock.now();
  return exclusively(external, account.owner, async () => {
    const password = await reconcile(
      external,
      account,
      account.isOnItsOwn && (await isDue(await storedPassword(external, account))),
    );
    const isUnfinished = password.pending !== undefined;
    return next(
      isUnfinished || (await isDue(password)) ? await change(external, account, password) : password,
    );
  }).catch(rotationFailed(external, account.owner));
}

async function change(external: ExternalContext, account: Account, before: Password): Promise<Password> {
  const stored = await withActiveSalt(external, before);
  const pending = await successor(external, account, stored);
  await replacePassword(external, account.owner, stored, { ...stored, pending });
  await send(external, account, stored, pending).catch(async (error: unknown) => {
    // The statement was never sent, so nothing has to be finished outside the schedule.
    if (failedAs(error, 'unreached', 'denied'))
      await replacePassword(external, account.owner, stored, stored);
    throw error;
  });
  if (account.isOnItsOwn && (await denialOf(external, account, pending)) !== undefined) {
    throw new DatabaseFailure(
      'refused',
      `the statements ran, but "${account.name}" cannot log in with the new password; the engine keeps the old one`,
    );
  }
  return replacePassword(external, account.owner, stored, rotated(external, stored, pending));
}

function send(
  external: ExternalContext,
  account: Account,
  { current }: Password,
  password: string,
): Promise<void> {
  const { connection, name, statements } = account;
  const work: Work<void> = async (users) => {
    // A demotion or a fence may have come while this waited for the session, and the new primary owns the password.
    if (!(await writesMount(external))) throw new SharedWrite();
    if (isPrivateKey(password)) await users.setKey(statements, name, publicKeyOf(external.env, password));
    else await users.setPassword(statements, { name, password });
  };
  return account.isOnItsOwn
    ? inSession(
        external,
        connection,
        { name, password: current },
        { isFresh: true, isAside: true, secret: password },
        work,
      )
    : asRoot(external, connection, work, { secret: password });
}

/** Determines the password that the database has. A rotation stays pending only if the root user can finish it. */
async function reconcile(
  external: ExternalContext,
  account: Account,
  needsLogin: boolean,
): Promise<Password> {
  const stored = await trustMigrated(external, account.owner, await storedPassword(external, account));
  if (!needsLogin && !isInDoubt(external, stored)) return stored;
  const { pending, ...known } = { ...stored, epoch: currentEpoch(external) };
  if (account.isOnItsOwn) {
    const denial = stored.current === '' ? undefined : await denialOf(external, account, stored.current);
    const isAmbiguous =
      account.connection.external &&
      !denial &&
      pending !== undefined &&
      !(await denialOf(external, account, pending));
    if (isAmbiguous) return finish(external, account, stored, pending);
    return denial === undefined
      ? replacePassword(external, account.owner, stored, known)
      : recoverAccess(external, account, stored, denial);
  }
  if (stored.pending !== undefined && stored.epoch === known.epoch) return stored;
  return reconcileAsRoot(external, account, stored);
}

/** Finishes a pending rotation for a plugin whose logins test no password. Only a change shows which of the two the database has. */
async function finish(
  external: ExternalContext,
  account: Account,
  stored: Password,
  pending: string,
): Promise<Password> {
  await send(external, account, stored, pending).catch((error: unknown) => {
    if (!failedAs(error, 'refused')) throw error;
    return send(external, account, { ...stored, current: pending }, pending);
  });
  return replacePassword(external, account.owner, stored, rotated(external, stored, pending));
}

/**
 * Reconciles an account whose password the root user sets. It adopts a successor that logs in. Otherwise it keeps the stored
 * password, sets it again, or rotates it.
 */
async function reconcileAsRoot(
  external: ExternalContext,
  account: Account,
  stored: Password,
): Promise<Password> {
  const known = { ...stored, epoch: currentEpoch(external) };
  const logins = await tryLogins(external, account, stored);
  if (typeof logins === 'object') return storeRecoveredPassword(external, account, stored, logins.successor);
  // A switchover must not invalidate the password that clients hold, even if someone has set it manually.
  if (stored.pending === undefined && isLosslessSince(external, stored.epoch)) {
    const text =
      'the password of a static role does not log in from this host; rotate the role if it is wrong';
    if (logins === 'denied' && stored.current !== '')
      external.env.log.named('database').write('warn', text, { account: account.name });
    return replacePassword(external, account.owner, stored, known);
  }
  if (logins === 'denied' && stored.isRotated) {
    // The stored password and its successors may have been replaced deliberately, so a new salt starts a new chain.
    return change(external, account, { ...stored, salt: base62(external.env.entropy, 20) });
  }
  if (logins !== 'stored' && stored.current !== '' && stored.pending === undefined)
    await send(external, account, stored, stored.current);
  return replacePassword(external, account.owner, stored, known);
}

/** Finds out which password logs in. It is `unknown` if the user may not log in from this host, or may log in without a password. */
async function tryLogins(
  external: ExternalContext,
  account: Account,
  stored: Password,
): Promise<'stored' | 'denied' | 'unknown' | { readonly successor: string }> {
  if (account.keyBits !== undefined || isPrivateKey(stored.current)) return 'unknown';
  try {
    if ((await denialOf(external, account, stored.current)) === undefined) {
      return (await guessPassword(external, account, stored, 1)) === undefined ? 'stored' : 'unknown';
    }
    const found = await guessPassword(external, account, stored, GUESSES_MAX);
    if (found !== undefined && (await isConfirmed(external, account, stored))) return { successor: found };
    // MySQL rejects a wrong host with the same message as a wrong password, and a plugin's test may need root privileges.
    return account.connection.external || dialectOf(account.connection)?.kind === 'mysql'
      ? 'unknown'
      : 'denied';
  } catch (error) {
    if (failedAs(error, 'unreached') && !isTransient(error)) return 'unknown';
    throw error;
  }
}
