/** A dynamic role as it is stored. */

import { ldapRole } from '@holdfast/api/endpoints/ldap';
import { fromBase64, tryText } from '../../../../base/bytes.ts';
import type { Env } from '../../../../base/env.ts';
import { type Entry, rowsOf, SAME } from '../../../../model/logical/field-table.ts';
import { getFrozenJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { parseDn } from '../../../directory/names.ts';
import { changesOf, type Values } from './templates.ts';

const field = rowsOf(ldapRole.fields);

export const ROLE_FIELDS = {
  creation: field('creation_ldif', { vault: SAME, parse: decoded }),
  deletion: field('deletion_ldif', { vault: SAME, parse: decoded }),
  rollback: field('rollback_ldif', { vault: SAME, parse: decoded }),
  /** '' for Vault's default. */
  usernameTemplate: field('username_template', { vault: SAME }),
  /** 0 uses the mount's. */
  ttlMs: field('default_ttl', { vault: SAME }),
  maxTtlMs: field('max_ttl', { vault: SAME }),
};

export type Role = Entry<typeof ROLE_FIELDS> & { readonly name: string };

/** Where a role's users are: the entries directly below `parent` whose RDN has the `attribute` with `before`, a name, and `after`. */
export type UserLocation = {
  readonly parent: string;
  readonly attribute: string;
  readonly before: string;
  readonly after: string;
};

export const ROLES = 'role/';

const USERNAME_TEMPLATE = 'v_{{.DisplayName}}_{{.RoleName}}_{{random 10}}_{{unix_time}}';

export function getRole(view: ReadTx, name: string): Promise<Role | undefined> {
  return getFrozenJson(view, ROLES + name);
}

export function templateOf({ usernameTemplate }: Role): string {
  return usernameTemplate || USERNAME_TEMPLATE;
}

/**
 * Returns values for testing a template. The name is long and mixed-case, so that a template which shortens or folds it changes
 * it.
 */
export function sampleValues({ clock }: Env, { name: role }: Role): Values {
  const name = 'SampleUserName'.repeat(8);
  return {
    name,
    password: 'password',
    role,
    displayName: 'token',
    issueTime: clock.now(),
    expireTime: clock.now(),
  };
}

/** Returns where a role creates its users, or undefined if it adds no entry that is named after its user. */
export function userLocationOf(env: Env, role: Role): UserLocation | undefined {
  const values = sampleValues(env, role);
  for (const { kind, dn } of changesOf(env, 'creation_ldif', role.creation, values)) {
    const [first] = (kind === 'add' && parseDn(dn)) || [];
    const [before = '', after] = first?.value.split(values.name) ?? [];
    const parent = dn.slice(first?.end).trim();
    if (first !== undefined && after !== undefined && !parent.includes(values.name))
      return { parent, attribute: first.type, before, after };
  }
  return undefined;
}

/** LDIF has a colon, so it is never base64 itself. */
function decoded(ldif: string): string {
  const bytes = fromBase64(ldif.replace(/\s/g, ''));
  return (bytes && tryText(bytes)) ?? ldif;
}
