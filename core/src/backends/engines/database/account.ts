/**
 * Logins as a database user whose password the engine manages. Each rotated password is derived from the previous one and the
 * mount's secret seed, and is called its successor. So a cluster that missed rotations finds the current password by trying
 * ("guessing") the successors of its stored one.
 */
import { DatabaseFailure, failedAs } from '../../../base/databases.ts';
import type { Slot } from '../../../base/memory.ts';
import { type ExternalContext, writesMount } from '../../../model/logical/external-call.ts';
import type { MountInstance } from '../../../model/logical/instance.ts';
import { generatePassword } from '../../../model/policy/password-policy.ts';
import type { Task } from '../../accounts/agenda.ts';
import { exclusively } from '../../accounts/locks.ts';
import {
  derivedPasswordEntropy,
  getPassword,
  type Password,
  passwordPolicy,
  replacePassword,
  rotated,
  successorsOf,
} from '../../accounts/password.ts';
import { AFTERMATH_MS, currentEpoch } from '../../accounts/seed.ts';
import type { Connection } from './connection.ts';
import { getLocalCopy, getSeedOfUsers } from './kept.ts';
import { isPrivateKey, newPrivateKey } from './rsa-key.ts';
import { inSession, logIn, type SessionOptions } from './session.ts';
import type { Work } from './users.ts';

/** A database user whose password the engine manages. `owner` names its stored password and its background task. */
export type Account = {
  readonly owner: Task;
  readonly connection: Connection;
  readonly name: string;
  readonly policy: string;
  readonly statements: readonly string[];
  /** True if the user changes its own password, and no root user can reset it. */
  readonly isOnItsOwn: boolean;
  /** If set, rotations generate random RSA keys of this size instead of derived passwords. */
  readonly keyBits?: number;
};

/** The number of successors to try. Each wrong one is a failed login, which a database may count against the user. */
const GUESSES_AFTER_FAILOVER_MAX = 64;
export const GUESSES_MAX = 2;
/**
 * The number of successors that a performance secondary tries: the rotations that it can miss between two logins while it is cut
 * off.
 */
const GUESSES_OF_SECONDARY_MAX = 8;
const GUESS_PAUSE_MS = 300_000;
/** The maximum login attempts of one request. A rotation may change the password while the request waits for the session. */
const LOGINS_MAX = 3;

/** Returns the account of the connection's root user: the one with which the engine logs in to manage other users. */
export function rootAccount(connection: Connection): Account {
  return {
    owner: `root/${connection.name}`,
    connection,
    name: connection.details.username ?? '',
    policy: connection.passwordPolicy,
    statements: connection.rotationStatements,
    isOnItsOwn: true,
  };
}

/** Runs `work` as the connection's root user. If the password is rejected, it searches for the current one and tries again. */
export async function asRoot<T>(
  external: ExternalContext,
  connection: Connection,
  work: Work<T>,
  options: SessionOptions = {},
): Promise<T> {
  const root = rootAccount(connection);
  for (let attempt = 1; ; attempt++) {
    const current = await rootPassword(external, root);
    try {
      return await inSession(external, connection, { name: root.name, password: current }, options, work);
    } catch (error) {
      if (!failedAs(error, 'denied') || current === '' || attempt === LOGINS_MAX) throw error;
      await exclusively(external, root.owner, async () => {
        if ((await rootPassword(external, root)) !== current) return;
        const stored = await external.read((view) => getPassword(view, root.owner));
        const known =
          stored ?? (await external.read((view) => getLocalCopy(view, connection.name)))?.password;
        if (known === undefined) throw error;
        if (stored !== undefined && (await writesMount(external)))
          await recoverAccess(external, root, stored, error);
        else await findSuccessor(external, root, known, current, error);
      });
    }
  }
}

/** The password to log in with. */
async function rootPassword(external: ExternalContext, { owner, connection }: Account): Promise<string> {
  const stored = await external.read(
    async (view) =>
      (await getPassword(view, owner))?.current ??
      (await getLocalCopy(view, connection.name))?.password.current,
  );
  if (stored === undefined) throw deleted();
  const found = memoryOf(external.instance).successors.get(owner);
  return found?.stored === stored ? found.password : stored;
}

/**
 * Searches for the current password, which the primary may have rotated without this cluster learning of it. The result is kept
 * in memory only.
 */
async function findSuccessor(
  external: ExternalContext,
  account: Account,
  stored: Password,
  denied: string,
  denial: DatabaseFailure,
): Promise<void> {
  const { successors } = memoryOf(external.instance);
  successors.delete(account.owner);
  const password = await guessUnlessPausing(
    external,
    account,
    { ...stored, current: denied },
    GUESSES_OF_SECONDARY_MAX,
  );
  if (password === undefined) throw denial;
  successors.set(account.owner, { stored: stored.current, password });
}

/** Finds and stores the password that the database accepts instead of the stored one; otherwise throws `denial`. */
export async function recoverAccess(
  external: ExternalContext,
  account: Account,
  stored: Password,
  denial: DatabaseFailure,
): Promise<Password> {
  const found = await guessUnlessPausing(external, account, stored, guessesFor(external, stored));
  if (found === undefined) throw denial;
  return storeRecoveredPassword(external, account, stored, found);
}

/** Like `guessPassword`, but for a while after a failed search it tries only the pending password. */
async function guessUnlessPausing(
  external: ExternalContext,
  account: Account,
  stored: Password,
  count: number,
): Promise<string | undefined> {
  const { nextGuesses } = memoryOf(external.instance);
  const now = external.env.clock.now();
  const key = `${account.owner}/${stored.time}/${currentEpoch(external)}`;
  const isPausing = now < (nextGuesses.get(key) ?? 0);
  const found = await guessPassword(external, account, stored, isPausing ? 0 : count);
  if (found === undefined && !isPausing) nextGuesses.set(key, now + GUESS_PAUSE_MS);
  return found !== undefined && (await isConfirmed(external, account, stored)) ? found : undefined;
}

/**
 * Whether a guessed password is confirmed. A plugin may have failed for another reason than the password, and may accept any, so
 * the stored one must still be rejected.
 */
export async function isConfirmed(
  external: ExternalContext,
  account: Account,
  { current }: Password,
): Promise<boolean> {
  return !account.connection.external || (await denialOf(external, account, current)) !== undefined;
}

/** Returns the first password that logs in, among the pending one and `count` successors. */
export async function guessPassword(
  external: ExternalContext,
  account: Account,
  stored: Password,
  count: number,
): Promise<string | undefined> {
  if (stored.pending !== undefined && (await denialOf(external, account, stored.pending)) === undefined)
    return stored.pending;
  for await (const current of successorsOf(external, stored, count, (one) =>
    successor(external, account, one),
  )) {
    if (current !== stored.pending && (await denialOf(external, account, current)) === undefined)
      return current;
  }
  return undefined;
}

/** Stores a password that was found by guessing as the current one, and logs the recovery. */
export function storeRecoveredPassword(
  external: ExternalContext,
  account: Account,
  stored: Password,
  found: string,
): Promise<Password> {
  const facts = { connection: account.connection.name, username: account.name };
  external.env.log
    .named('database')
    .write('warn', 'recovered a password whose rotation was not recorded', facts);
  return replacePassword(external, account.owner, stored, rotated(external, stored, found));
}

/** Tries a login. Returns the failure if the password is rejected, and undefined on success. Other failures are thrown. */
export async function denialOf(
  external: ExternalContext,
  { connection, name }: Account,
  password: string,
): Promise<DatabaseFailure | undefined> {
  try {
    await logIn(external, connection, { name, password });
    return undefined;
  } catch (error) {
    if (failedAs(error, 'denied')) return error;
    throw error;
  }
}

/** Returns the credential for the next rotation: the password derived from `stored`, or an RSA key. */
export async function successor(
  external: ExternalContext,
  account: Account,
  stored: Password,
): Promise<string> {
  if (account.keyBits !== undefined)
    return stored.pending && isPrivateKey(stored.pending)
      ? stored.pending
      : newPrivateKey(external, account.keyBits);
  const policy = await external.readAll((tx) => passwordPolicy(tx, account.policy));
  const seed = await external.read((view) => getSeedOfUsers(view, account.connection.name));
  return generatePassword(derivedPasswordEntropy(external.env.crypto, seed, account, stored), policy);
}

export async function storedPassword(external: ExternalContext, { owner }: Account): Promise<Password> {
  const stored = await external.read((view) => getPassword(view, owner));
  if (stored === undefined) throw deleted();
  return stored;
}

function deleted(): DatabaseFailure {
  return new DatabaseFailure('unreached', 'the connection or role was deleted concurrently');
}

function guessesFor(external: ExternalContext, stored: Password): number {
  const [, ...later] = external.epochs();
  const isSoonAfterFailover = later.some(({ time }) => external.env.clock.now() < time + AFTERMATH_MS);
  return isSoonAfterFailover || stored.epoch !== currentEpoch(external)
    ? GUESSES_AFTER_FAILOVER_MAX
    : GUESSES_MAX;
}

type Memory = {
  /** For each account whose stored password was rejected, and whose current one could not be found: when to search for it again. */
  readonly nextGuesses: Map<string, number>;
  /** On a performance secondary, by account: the password that the database has in place of the stored one. */
  readonly successors: Map<string, { readonly stored: string; readonly password: string }>;
};

const MEMORY: Slot<Memory> = {
  create: () => ({ nextGuesses: new Map(), successors: new Map() }),
};

/** The in-memory state of a database mount. It is lost whenever the node changes its role, for example from active to standby. */
function memoryOf(instance: MountInstance): Memory {
  return instance.memory(MEMORY);
}
