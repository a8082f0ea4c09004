/**
 * Rotates the bind password ("root") or a static role's password, and reconciles the store with the directory after a crash or a
 * failover. The new password is stored as pending before it is sent to the directory. Each password is derived from the previous
 * one and a salt; it is called that one's successor, and the sequence is a chain.
 */

import {
  DirectoryFailure,
  type DirectorySession,
  failedAs,
  hasResult,
  RESULT,
} from '../../base/directories.ts';
import { base62 } from '../../base/ids.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { AT_ONCE, setPlan, type Task } from '../accounts/agenda.ts';
import { LDAP_EVENTS, reporting } from '../accounts/events.ts';
import { failure } from '../accounts/failure.ts';
import { exclusively } from '../accounts/locks.ts';
import {
  chainsOf,
  getPassword,
  isInDoubt,
  type Password,
  replacePassword,
  rotated,
  trustMigrated,
  withActiveSalt,
} from '../accounts/password.ts';
import { nextRotation } from '../accounts/schedule.ts';
import { currentEpoch, isLosslessSince } from '../accounts/seed.ts';
import type { Duty } from '../accounts/upkeep.ts';
import { CONNECTIONS, getRoot, ROOT, type Root } from './connection.ts';
import { dnOfAccount, dnOfRoot, type Named, setPassword } from './entries.ts';
import { successor } from './passwords.ts';
import { asRoot, bindAsRoot, GUESSES_MAX } from './root.ts';
import { bindName, denialOf } from './session.ts';

/** A directory account whose password the mount manages. `owner` names its stored password and its background task. */
export type Account = Named & { readonly owner: Task };

/** Returns when a password is next rotated, ms since 1970; undefined for never. */
export type DueTime = (password: Password) => Promise<number | undefined>;

/** A session bound as root, and the account that it works on. */
type AccountSession = {
  readonly external: ExternalContext;
  readonly root: Root;
  readonly session: DirectorySession;
  readonly account: Account;
  readonly dn: string;
};

/** The delay after which the job checks a rotation that a crash may have interrupted. */
export const FOLLOW_UP_MS = 5000;

export function rootAccount({ connection }: Root): Account {
  return { owner: ROOT, name: connection.settings.binddn };
}

/** Whether the mount has both a binddn and a bind password. */
export function hasRootAccount({ connection, password }: Root): boolean {
  return connection.settings.binddn !== '' && password.current !== '';
}

/** Rotates a password for a request. The job finishes anything left pending, and schedules the next rotation. */
export async function rotate(external: ExternalContext, account: Account): Promise<true> {
  const { owner } = account;
  await external.write((view) => setPlan(view, owner, { time: external.env.clock.now() + FOLLOW_UP_MS }));
  await exclusively(external, owner, () =>
    withAccountSession(external, account, async (bound) => change(bound, await reconcile(bound))),
  );
  await external.write((view) => setPlan(view, owner, AT_ONCE));
  return true;
}

/**
 * Reconciles a password that is in doubt (a rotation is pending, or it was last checked in an earlier epoch), and rotates it if
 * due. Returns the time of the next rotation.
 */
export function maintainPassword(
  external: ExternalContext,
  account: Account,
  dueTime: DueTime,
): Promise<number | undefined> {
  const isDue = async (password: Password) =>
    password.pending !== undefined ||
    ((await dueTime(password)) ?? Number.POSITIVE_INFINITY) <= external.env.clock.now();
  return exclusively(external, account.owner, async () => {
    const stored = await storedPassword(external, account);
    if (!isInDoubt(external, stored) && !(await isDue(stored))) return dueTime(stored);
    return withAccountSession(external, account, async (bound) => {
      const password = await reconcile(bound);
      return dueTime((await isDue(password)) ? await change(bound, password) : password);
    });
  });
}

/** The background task that reconciles the bind password, and rotates it on schedule. */
export const rootDuty: Duty = {
  prefix: CONNECTIONS,
  async run(external) {
    const root = await external.read(getRoot);
    if (root === undefined || !hasRootAccount(root)) return undefined;
    const { settings, schedule } = root.connection;
    const dueTime: DueTime = async ({ time }) =>
      settings.disable_automated_rotation ? undefined : nextRotation(external, schedule, time);
    // A password that was never rotated is not probed, since each probe is a failed login. `bindAsRoot` still recovers it.
    const { isRotated, pending } = root.password;
    if (!isRotated && pending === undefined && (await dueTime(root.password)) === undefined) return undefined;
    return maintainPassword(external, rootAccount(root), dueTime);
  },
};

async function withAccountSession<T>(
  external: ExternalContext,
  account: Account,
  work: (bound: AccountSession) => Promise<T>,
): Promise<T> {
  const root = await external.read(getRoot);
  if (root === undefined) throw failure('the config is currently unset');
  const { settings, rotationUrl } = root.connection;
  const isRoot = account.owner === ROOT;
  const bound = async (session: DirectorySession) => {
    const dn = await (isRoot ? dnOfRoot(session, settings) : dnOfAccount(session, settings, account));
    return work({ external, root, session, account, dn });
  };
  const failed = isRoot
    ? LDAP_EVENTS.event('root-rotate-fail')
    : LDAP_EVENTS.event('rotate-fail', account.owner.slice('static/'.length));
  return asRoot(external, root, bound, (isRoot && rotationUrl) || undefined).catch(
    reporting(external, failed),
  );
}

/** Sets the next password in the directory, and stores it. */
async function change(bound: AccountSession, before: Password): Promise<Password> {
  const { external, root, session, account, dn } = bound;
  const { pending: retried, ...withoutPending } = await withActiveSalt(external, before);
  // Keep the pending password of an earlier attempt as `abandoned`: the directory may have it, even if it refuses this attempt.
  const stored = retried === undefined ? withoutPending : { ...withoutPending, abandoned: retried };
  const replace = (after: Password) => replacePassword(external, account.owner, stored, after);
  const pending = await successor(external, root, account, stored);
  await replace({ ...stored, pending });
  await setPassword(external, session, root.connection, dn, pending).catch(async (error: unknown) => {
    // The directory's password rules would refuse the same successor at every attempt, so a rejection gets a new salt.
    const isRejected = hasResult(error, RESULT.constraintViolation);
    if (failedAs(error, 'refused', 'unreached'))
      await replace(isRejected ? withNewSalt(external, stored) : stored);
    throw error;
  });
  // With the wrong schema a directory may store the password in an attribute that binds never read.
  if (account.owner === ROOT && !(await binds(bound, pending))) {
    // A replica that forwards changes also keeps the old password until the change is replicated back to it, so remember the new
    // one.
    if (await binds(bound, stored.current)) await replace({ ...stored, abandoned: pending });
    throw new DirectoryFailure(
      'refused',
      'the change was accepted, but the new password does not bind; check "schema"',
    );
  }
  return replace({ ...rotated(external, stored, pending), previous: stored.current });
}

/** Determines the password that the directory has. It stays pending if its change has not arrived yet. */
async function reconcile(bound: AccountSession): Promise<Password> {
  const { external, root, session, account } = bound;
  const stored = await storedPassword(external, account);
  if (!isInDoubt(external, stored)) return stored;
  const { found, previous } = await newestSuccessor(bound, stored);
  // A successful bind also resets the directory's count of failed ones.
  const isValid = await binds(bound, found ?? stored.current);
  const after =
    found === undefined
      ? { ...stored, epoch: currentEpoch(external) }
      : { ...rotated(external, stored, found), previous };
  const isRoot = account.owner === ROOT;
  if (found !== undefined) {
    const facts = { account: account.name };
    external.env.log
      .named('ldap')
      .write('warn', 'recovered a password whose rotation was not recorded', facts);
  }
  await bindAsRoot(external, session, isRoot ? { ...root, password: after } : root);
  if (isValid || found !== undefined || isRoot || !stored.isRotated)
    return replacePassword(external, account.owner, stored, after);
  // The account may be locked, or bound to its own host. A switchover must not invalidate the password that clients hold.
  if (stored.pending === undefined && isLosslessSince(external, stored.epoch)) {
    const text = 'the password of a static role does not bind from this host; rotate the role if it is wrong';
    external.env.log.named('ldap').write('warn', text, { account: account.name });
    return replacePassword(external, account.owner, stored, after);
  }
  // Someone has set another password, perhaps deliberately. A new salt starts a new chain.
  return change(bound, withNewSalt(external, after));
}

/**
 * Finds the newest successor that binds. Active Directory accepts the previous password for an hour, so only a failed bind shows
 * where the chain ends.
 */
async function newestSuccessor(
  bound: AccountSession,
  stored: Password,
): Promise<{ found?: string; previous: string }> {
  const { external, root, account } = bound;
  let newest: { found?: string; previous: string } = { previous: '' };
  for (let step = 0; step < GUESSES_MAX; step++) {
    const current = newest.found ?? stored.current;
    const chains = await chainsOf(external, { ...stored, current });
    const candidates =
      step === 0 && stored.pending
        ? [stored.pending]
        : await Promise.all(chains.map((chain) => successor(external, root, account, chain)));
    let next: string | undefined;
    for (const candidate of candidates) next ??= (await binds(bound, candidate)) ? candidate : undefined;
    if (next === undefined) break;
    newest = { found: next, previous: current };
    // Within an epoch no rotation goes unrecorded.
    if (stored.epoch === currentEpoch(external)) break;
  }
  return newest;
}

async function binds({ session, root, account, dn }: AccountSession, password: string): Promise<boolean> {
  const name = account.owner === ROOT ? bindName(root.connection.settings) : dn;
  return (await denialOf(session, name, password)) === undefined;
}

function withNewSalt({ env }: ExternalContext, password: Password): Password {
  return { ...password, salt: base62(env.entropy, 20) };
}

async function storedPassword(external: ExternalContext, { owner }: Account): Promise<Password> {
  const stored = await external.read((view) => getPassword(view, owner));
  if (stored === undefined) throw failure('the configuration or role was deleted concurrently');
  return trustMigrated(external, owner, stored);
}
