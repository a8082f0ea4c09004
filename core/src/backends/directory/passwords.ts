/** Generates passwords, and builds the LDAP change that sets one. */

import { assert } from '../../base/assert.ts';
import { type Bytes, fromBase64, utf8 } from '../../base/bytes.ts';
import type { Change, Modification } from '../../base/directories.ts';
import type { Entropy } from '../../base/env.ts';
import { badRequest } from '../../base/refusal.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { generatePassword, type PasswordPolicy } from '../../model/policy/password-policy.ts';
import type { ReadTx } from '../../storage/barrier/store.ts';
import type { Task } from '../accounts/agenda.ts';
import { derivedPasswordEntropy, type Password, passwordPolicy } from '../accounts/password.ts';
import type { Connection, Root } from './connection.ts';

/**
 * The default length and character classes, as in Vault. One character of each class meets the complexity rule of Active
 * Directory.
 */
const LENGTH = 64;
const CHARSETS = ['abcdefghijklmnopqrstuvwxyz', 'ABCDEFGHIJKLMNOPQRSTUVWXYZ', '0123456789'];
/** LDIF drops or interprets these at either end of a value, and OpenLDAP reads `{...}` as a hash scheme. */
const AMBIGUOUS = /^[ :<{]| $/;
const DRAWS_MAX = 100;

/** Loads the connection's password policy. `tx` is the whole store. Throws Refusal 400 if the policy is missing. */
export async function policyOf(
  tx: ReadTx,
  { settings, passwordLength }: Connection,
): Promise<PasswordPolicy> {
  if (settings.password_policy !== '') return passwordPolicy(tx, settings.password_policy);
  return {
    length: passwordLength || LENGTH,
    rules: CHARSETS.map((charset) => ({ charset: [...charset], minChars: 1 })),
  };
}

/** Generates a password that meets the policy and is safe in LDIF. Throws Refusal 400 if the policy yields none. */
export function newPassword(entropy: Entropy, policy: PasswordPolicy): string {
  for (let draw = 0; draw < DRAWS_MAX; draw++) {
    const password = generatePassword(entropy, policy);
    if (!AMBIGUOUS.test(password)) return password;
  }
  throw badRequest(
    'failed to generate password: the policy needs characters other than a space, ":", "<" and "{"',
  );
}

/**
 * Derives the password that follows `stored` from it and the mount's secret seed. The derivation must never change: a primary and
 * its secondary must compute the same password.
 */
export async function successor(
  external: ExternalContext,
  { connection, seed }: Root,
  { owner, name }: { readonly owner: Task; readonly name: string },
  stored: Password,
): Promise<string> {
  const policy = await external.readAll((tx) => policyOf(tx, connection));
  const secret = fromBase64(seed);
  assert(secret !== undefined, 'a root has its seed in base64');
  return newPassword(derivedPasswordEntropy(external.env.crypto, secret, { owner, name }, stored), policy);
}

/** Builds the LDAP modification that sets the password of the entry `dn`, for the directory's schema. */
export function passwordChange({ settings, usesPhrases }: Connection, dn: string, password: string): Change {
  const replace = (name: string, value: Bytes): Modification => ({
    operation: 'replace',
    name,
    values: [value],
  });
  const modify = (...modifications: Modification[]): Change => ({ kind: 'modify', dn, modifications });
  if (settings.schema === 'ad') return modify(replace('unicodePwd', utf16le(`"${password}"`)));
  if (settings.schema !== 'racf') return modify(replace('userPassword', utf8(password)));
  // RACF expires a password that an administrator sets, unless it is told not to.
  return modify(
    replace(usesPhrases ? 'racfPassPhrase' : 'racfPassword', utf8(password)),
    replace('racfAttributes', utf8('noexpired')),
  );
}

export function utf16le(text: string): Bytes {
  return Uint8Array.from(
    { length: 2 * text.length },
    (_, at) => text.charCodeAt(at >> 1) >> (at % 2 === 0 ? 0 : 8),
  );
}
