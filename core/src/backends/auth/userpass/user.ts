/** A user as it is stored: `user/<name>` in the mount's own storage. */

import { utf8 } from '../../../base/bytes.ts';
import { PASSWORD_BYTES_MAX, PASSWORD_HASH_COST, USER_NAME_BYTES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { OldTokenField } from '../old-token-fields.ts';
import type { TokenParameters } from '../token-parameters.ts';

export type User = {
  /** bcrypt. */
  readonly passwordHash: string;
  /** When a client set the password, ms since 1970. Absent for a migrated user, and for a password that 0.5.0 or earlier set. */
  readonly passwordTime?: number | undefined;
  readonly token: TokenParameters;
  /** The deprecated field names with which the user was written. Reads show them too. */
  readonly legacy: readonly OldTokenField[];
};

export const USERS = 'user/';

/** The hash of a random password that was thrown away; same cost as those that are stored. */
export const DUMMY_HASH = '$2b$10$UZravfAj4ZQ2ltWuelR43On9HlAUolXs1MXgvJXFqzSp7h6MlUvSe';

/** The name in lower case. Refusal 400 for an empty one. */
export function userName(given: string): string {
  const name = given.toLowerCase();
  if (name === '') throw badRequest('missing username');
  return name;
}

/** Throws Refusal 400 if a name is too long for a new user. A migrated user may have a longer one. */
export function checkNewName(name: string): void {
  if (utf8(name).length > USER_NAME_BYTES_MAX)
    throw badRequest(`username length exceeds ${USER_NAME_BYTES_MAX} bytes`);
}

/** The user `name` (in lower case), or undefined. */
export function getUser(view: ReadTx, name: string): Promise<User | undefined> {
  return getJson<User>(view, USERS + name);
}

export function putUser(view: Tx, name: string, user: User): void {
  putJson(view, USERS + name, user);
}

/**
 * Returns a warning if a password has leading or trailing whitespace, which is kept because it may be intended. It reveals
 * nothing that the sender does not know.
 */
export function passwordWhitespaceWarning(password: string): string | undefined {
  const found = [
    /[\r\n]$/.test(password) && 'ends with a line break',
    /^\s|[^\S\r\n]$/.test(password) && 'begins or ends with white space',
    /^(["']).*\1\s*$/s.test(password) && 'is enclosed in quotes',
  ].find((part) => part !== false);
  return found && `The given password ${found}, which counts as part of it.`;
}

/** The response to a request that set a password. */
export function passwordSetResponse(password: string | undefined): Response {
  const whitespaceWarning = passwordWhitespaceWarning(password ?? '');
  return whitespaceWarning === undefined ? NO_CONTENT : { status: 200, warnings: [whitespaceWarning] };
}

const BCRYPT = /^\$2[aby]?\$(0[4-9]|[12]\d|3[01])\$[./A-Za-z0-9]{53}$/;
/**
 * The maximum bcrypt cost of a supplied hash. Each step doubles the time of a login: 15 takes two seconds, and 31 two days,
 * during which no one else could log in.
 */
const GIVEN_HASH_COST_MAX = 15;

/** A password in a request: either the plaintext, to be hashed, or its hash. */
export type GivenPassword = { readonly password: string } | { readonly hash: string };

type PasswordFields = { readonly password: string | undefined; readonly password_hash: string | undefined };

/**
 * Returns the request's password or hash, or undefined if it has neither. Throws Refusal 400 for both at once, for a malformed
 * hash or one that is slow to check, and for a password that bcrypt would truncate.
 */
export function givenPassword(given: PasswordFields): GivenPassword | undefined {
  const { password = '', password_hash: hash = '' } = given;
  if (password !== '' && hash !== '') {
    throw badRequest('only one of password or password_hash may be provided');
  }
  if (hash !== '') return { hash: checkedHash(hash) };
  if (password === '') return undefined;
  if (utf8(password).length > PASSWORD_BYTES_MAX) {
    throw badRequest(`password length exceeds ${PASSWORD_BYTES_MAX} bytes`);
  }
  return { password };
}

/** Refusal 400 for a malformed hash, or one that takes long to check. */
export function checkedHash(hash: string): string {
  const cost = BCRYPT.exec(hash)?.[1];
  if (cost === undefined) throw badRequest('password_hash is not a valid bcrypt hash');
  if (Number(cost) > GIVEN_HASH_COST_MAX) {
    throw badRequest(`password_hash has cost ${Number(cost)}; the maximum is ${GIVEN_HASH_COST_MAX}`);
  }
  return hash;
}

/** Returns the hash to store for the given password. */
export async function hashOf(
  given: GivenPassword | undefined,
  external: Pick<ExternalContext, 'env' | 'queueKey' | 'signal'>,
): Promise<string | undefined> {
  if (given === undefined) return undefined;
  if ('hash' in given) return given.hash;
  return external.env.crypto.passwordHash(given.password, PASSWORD_HASH_COST, external);
}
