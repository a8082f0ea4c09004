/** A dynamic role as it is stored. */

import type { Env } from '../../../../base/env.ts';
import { getFrozenJson } from '../../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../../storage/barrier/store.ts';
import { parseDn } from '../../../directory/names.ts';
import { changesOf, type Values } from './templates.ts';

export type Role = {
  readonly name: string;
  readonly creation: string;
  readonly deletion: string;
  readonly rollback: string;
  /** '' for Vault's default. */
  readonly usernameTemplate: string;
  /** 0 uses the mount's. */
  readonly ttlMs: number;
  readonly maxTtlMs: number;
};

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
