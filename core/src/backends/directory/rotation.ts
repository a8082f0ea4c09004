/**
 * Rotates the bind password or that of a static role, and brings store and directory to agree after a crash or a failover.
 * The new password is stored as pending before the directory is told.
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

export type Account = Named & { readonly owner: Task };

/** When a password is next rotated, ms since 1970; undefined is never. */
export type DueTime = (password: Password) => Promise<number | undefined>;

/** A session that is bound as root, and the entry that it is about. */
type Visit = {
  readonly world: ExternalContext;
  readonly root: Root;
  readonly session: DirectorySession;
  readonly account: Account;
  readonly dn: string;
};

/** When the job looks at a rotation that a crash may have cut off. */
export const FOLLOW_UP_MS = 5000;

export function rootAccount({ connection }: Root): Account {
  return { owner: ROOT, name: connection.settings.binddn };
}

export function hasRootAccount({ connection, password }: Root): boolean {
  return connection.settings.binddn !== '' && password.current !== '';
}

/** For requests. The job finishes what this leaves pending, and plans the next rotation. */
export async function rotate(external: ExternalContext, account: Account): Promise<true> {
  const { owner } = account;
  await external.write((view) => setPlan(view, owner, { time: external.env.clock.now() + FOLLOW_UP_MS }));
  await exclusively(external, owner, () =>
    visiting(external, account, async (visit) => change(visit, await settled(visit))),
  );
  await external.write((view) => setPlan(view, owner, AT_ONCE));
  return true;
}

/** Ends every doubt, and rotates when it is time. Gives the time of the next rotation. */
export function attend(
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
    return visiting(external, account, async (visit) => {
      const password = await settled(visit);
      return dueTime((await isDue(password)) ? await change(visit, password) : password);
    });
  });
}

export const rootDuty: Duty = {
  prefix: CONNECTIONS,
  async run(external) {
    const root = await external.read(getRoot);
    if (root === undefined || !hasRootAccount(root)) return undefined;
    const { settings, schedule } = root.connection;
    const dueTime: DueTime = async ({ time }) =>
      settings.disable_automated_rotation ? undefined : nextRotation(external, schedule, time);
    // A password that no rotation has touched is not probed, since each probe is a failed login. `bindAsRoot` still recovers it.
    const { isRotated, pending } = root.password;
    if (!isRotated && pending === undefined && (await dueTime(root.password)) === undefined) return undefined;
    return attend(external, rootAccount(root), dueTime);
  },
};

async function visiting<T>(
  external: ExternalContext,
  account: Account,
  work: (visit: Visit) => Promise<T>,
): Promise<T> {
  const root = await external.read(getRoot);
  if (root === undefined) throw failure('the config is currently unset');
  const { settings, rotationUrl } = root.connection;
  const isRoot = account.owner === ROOT;
  const visit = async (session: DirectorySession) => {
    const dn = await (isRoot ? dnOfRoot(session, settings) : dnOfAccount(session, settings, account));
    return work({ world: external, root, session, account, dn });
  };
  const failed = isRoot
    ? LDAP_EVENTS.event('root-rotate-fail')
    : LDAP_EVENTS.event('rotate-fail', account.owner.slice('static/'.length));
  return asRoot(external, root, visit, (isRoot && rotationUrl) || undefined).catch(
    reporting(external, failed),
  );
}

async function change(visit: Visit, before: Password): Promise<Password> {
  const { world: external, root, session, account, dn } = visit;
  const { pending: retried, ...settledOn } = await withActiveSalt(external, before);
  // A refusal of this attempt says nothing about the earlier one.
  const stored = retried === undefined ? settledOn : { ...settledOn, abandoned: retried };
  const replace = (after: Password) => replacePassword(external, account.owner, stored, after);
  const pending = await successor(external, root, account, stored);
  await replace({ ...stored, pending });
  await setPassword(external, session, root.connection, dn, pending).catch(async (error: unknown) => {
    // The directory's own rules would refuse the same successor at every attempt.
    const isRejected = hasResult(error, RESULT.constraintViolation);
    if (failedAs(error, 'refused', 'unreached'))
      await replace(isRejected ? withNewSalt(external, stored) : stored);
    throw error;
  });
  // With the wrong schema a directory may store the password in an attribute that binds never read.
  if (account.owner === ROOT && !(await binds(visit, pending))) {
    // A replica that passes changes on looks the same until the change comes back to it.
    if (await binds(visit, stored.current)) await replace({ ...stored, abandoned: pending });
    throw new DirectoryFailure(
      'refused',
      'the change was accepted, but the new password does not bind; check "schema"',
    );
  }
  return replace({ ...rotated(external, stored, pending), previous: stored.current });
}

/** The password that the directory has. It stays pending when its change has yet to arrive. */
async function settled(visit: Visit): Promise<Password> {
  const { world: external, root, session, account } = visit;
  const stored = await storedPassword(external, account);
  if (!isInDoubt(external, stored)) return stored;
  const { found, previous } = await newestSuccessor(visit, stored);
  // A good bind also clears the failed ones that the directory has counted.
  const isValid = await binds(visit, found ?? stored.current);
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
  // The account may be locked, or bound to its own host. A switchover must not take the password from those who hold it.
  if (stored.pending === undefined && isLosslessSince(external, stored.epoch)) {
    const text = 'the password of a static role does not bind from this host; rotate the role if it is wrong';
    external.env.log.named('ldap').write('warn', text, { account: account.name });
    return replacePassword(external, account.owner, stored, after);
  }
  // Somebody has set another password, perhaps for a reason. A new salt begins a new chain.
  return change(visit, withNewSalt(external, after));
}

/** Active Directory accepts the previous password for an hour, so only a failed bind shows where the chain ends. */
async function newestSuccessor(
  visit: Visit,
  stored: Password,
): Promise<{ found?: string; previous: string }> {
  const { world: external, root, account } = visit;
  let newest: { found?: string; previous: string } = { previous: '' };
  for (let step = 0; step < GUESSES_MAX; step++) {
    const current = newest.found ?? stored.current;
    const chains = await chainsOf(external, { ...stored, current });
    const candidates =
      step === 0 && stored.pending
        ? [stored.pending]
        : await Promise.all(chains.map((chain) => successor(external, root, account, chain)));
    let next: string | undefined;
    for (const candidate of candidates) next ??= (await binds(visit, candidate)) ? candidate : undefined;
    if (next === undefined) break;
    newest = { found: next, previous: current };
    // Within an epoch no rotation goes unrecorded.
    if (stored.epoch === currentEpoch(external)) break;
  }
  return newest;
}

async function binds({ session, root, account, dn }: Visit, password: string): Promise<boolean> {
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
