/** Dynamic and static roles as they are stored. The two kinds share one set of names. */

import { databaseRole, databaseStaticRole } from '@holdfast/api/endpoints/database';
import { badRequest } from '../../../base/refusal.ts';
import { computed, type Entry, rowsOf, SAME } from '../../../model/logical/field-table.ts';
import { getFrozenJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import type { Schedule } from '../../accounts/schedule.ts';
import { type Account, rootAccount } from './account.ts';
import { type Connection, usernameTemplateOf } from './connection.ts';
import { type Credential, checkCredential, unsupportedCredential } from './credential.ts';

type AnyRole = { readonly name: string; readonly connection: string; readonly credential: Credential };

const field = rowsOf(databaseRole.fields);

export const ROLE_FIELDS = {
  connection: field('db_name', { vault: SAME }),
  credential: computed<Credential>(),
  creation: field('creation_statements', {}),
  revocation: field('revocation_statements', { parse: (list): readonly string[] => list.filter(Boolean) }),
  renewal: field('renew_statements', {}),
  rollback: field('rollback_statements', {}),
  /** 0 uses the mount's. */
  ttlMs: field('default_ttl', { vault: SAME }),
  maxTtlMs: field('max_ttl', { vault: SAME }),
};

export type Role = Entry<typeof ROLE_FIELDS> & { readonly name: string };

const staticField = rowsOf(databaseStaticRole.fields);

export const STATIC_ROLE_FIELDS = {
  connection: staticField('db_name', { vault: SAME }),
  username: staticField('username', {}),
  credential: computed<Credential>(),
  statements: staticField('rotation_statements', {}),
  schedule: computed<Schedule>(),
  skipsImportRotation: staticField('skip_import_rotation', { vault: SAME }),
};

export type StaticRole = Entry<typeof STATIC_ROLE_FIELDS> & { readonly name: string };

export const ROLES = 'role/';
export const STATIC_ROLES = 'static-role/';

export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson(view, ROLES + name);
}

export function getStaticRole(view: ReadTx, name: string): Promise<StaticRole | undefined> {
  return getFrozenJson(view, STATIC_ROLES + name);
}

/** Throws Refusal 400 if a role of the other kind, dynamic or static, already has the name. */
export function refuseDuplicateName(ofOtherKind: AnyRole | undefined): void {
  if (ofOtherKind !== undefined) throw badRequest('Role and Static Role names must be unique');
}

export function passwordPolicyOf({ credential }: AnyRole, connection: Connection): string {
  return (credential.type === 'password' && credential.config.password_policy) || connection.passwordPolicy;
}

/** Returns the template for user names. A certificate's user is named by its common name. */
export function templateOf({ credential }: Role, connection: Connection): string {
  return credential.type === 'client_certificate'
    ? credential.config.common_name_template
    : usernameTemplateOf(connection);
}

/** Refusal 400 unless the connection can rotate the role's credential. */
export function checkStaticCredential(
  { credential, username }: StaticRole,
  connection: Connection | undefined,
): void {
  if (credential.type === 'client_certificate') throw unsupportedCredential(credential);
  if (credential.type === 'rsa_private_key') {
    // Only an external plugin can set a key, and it needs the root user for that.
    if (!connection?.external || connection.details.self_managed) throw unsupportedCredential(credential);
    if (username === connection.details.username)
      throw badRequest(
        'a static role cannot rotate the key of the root user: that would lock the connection out',
      );
  }
  if (connection !== undefined) checkCredential(credential, connection);
}

/**
 * Returns the account whose credential a static role rotates. A static role for the root user shares its password with the
 * connection, which would otherwise be locked out.
 */
export function accountOf(role: StaticRole, connection: Connection): Account {
  const { name, username, statements, credential } = role;
  const account = { owner: `static/${name}`, connection, name: username, statements } as const;
  if (credential.type === 'rsa_private_key')
    return { ...account, policy: '', isOnItsOwn: false, keyBits: credential.config.key_bits };
  const isOnItsOwn = connection.details.self_managed === true;
  const isRoot = username === connection.details.username && !isOnItsOwn;
  if (!isRoot) return { ...account, policy: passwordPolicyOf(role, connection), isOnItsOwn };
  return statements.length > 0 ? { ...rootAccount(connection), statements } : rootAccount(connection);
}
