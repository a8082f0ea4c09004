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
  /** 0 leaves it to the mount. */
  readonly ttlMs: number;
  readonly maxTtlMs: number;
};

/** Where a role's users are: the entries directly below `parent` whose RDN has the `attribute` with `before`, a name, and `after`. */
export type Home = {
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

/** For trying a template. The name is long and has both cases, so a template that shortens or folds it does not keep it. */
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

/** Undefined when the role adds no entry that is named after its user. */
export function homeOf(env: Env, role: Role): Home | undefined {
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
