/** auth/<mount>/users and groups: the policies for names in the directory. */

import {
  ldapAuthGroup,
  ldapAuthGroups,
  ldapAuthUser,
  ldapAuthUsers,
} from '@holdfast/api/endpoints/ldap-auth';
import { PATH_BYTES_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type Entry, rowsOf, shownFields } from '../../../model/logical/field-table.ts';
import { pageOf } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { sanitizePolicies } from '../../../model/tokens/policies.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { getConnection } from '../../directory/connection.ts';
import { isUsableName, NAME_LENGTH_MAX } from '../../directory/names.ts';
import type { Config } from './config.ts';
import type { DirectoryUser } from './person.ts';

const field = rowsOf(ldapAuthUser.fields);

export const GROUP_FIELDS = { policies: field('policies', { vault: 'Policies' }) };
export const USER_FIELDS = {
  ...GROUP_FIELDS,
  groups: field('groups', { vault: 'Groups', show: (names) => names.join() }),
};

export type Group = Entry<typeof GROUP_FIELDS>;
export type User = Entry<typeof USER_FIELDS>;

type Call = Context<typeof ldapAuthGroup | typeof ldapAuthUser>;

export const USERS = 'user/';
export const GROUPS = 'group/';

/** Returns the name under which a user or group is stored: lowercased, unless case_sensitive_names is set. */
export function storedName(config: Config | undefined, name: string): string {
  return config?.settings.case_sensitive_names ? name : name.toLowerCase();
}

/** The policies that a login of `person` gets now, and the groups for its entity. */
export async function rightsOf(view: ReadTx, config: Config, person: DirectoryUser): Promise<User> {
  const user = await getJson<User>(view, USERS + storedName(config, person.name));
  const groups = [...new Set([...(user?.groups ?? []), ...person.groups])];
  const policies = [config.token.policies, user?.policies ?? []];
  for (const name of groups)
    policies.push((await getJson<Group>(view, GROUPS + storedName(config, name)))?.policies ?? []);
  return { policies: [...new Set(policies.flat())], groups };
}

/**
 * Returns a function that normalizes names. A migrated entry may have a name that a new one cannot; `held` are such names in the
 * entry being changed.
 */
async function nameNormalizer(view: ReadTx, prefix: string, held: readonly string[] = []) {
  const config = await getConnection<Config>(view);
  const exists = async (name: string) =>
    held.includes(name) ||
    (name.length <= PATH_BYTES_MAX && name.isWellFormed() && (await view.get(prefix + name)) !== undefined);
  return async (given: string): Promise<string> => {
    const name = storedName(config, given);
    if (isUsableName(given) || (await exists(name))) return name;
    throw badRequest(`a name has 1 to ${NAME_LENGTH_MAX} characters, and no control characters`);
  };
}

async function keyOf({ view, fields }: Call, prefix: string): Promise<string> {
  const nameOf = await nameNormalizer(view, prefix);
  return prefix + (await nameOf(fields.name));
}

/** Names with slashes are listed whole, as in Vault. */
async function list({ view, fields }: Context<typeof ldapAuthUsers | typeof ldapAuthGroups>, prefix: string) {
  const { after, limit = Number.POSITIVE_INFINITY } = pageOf(fields);
  const keys = await view.scan(prefix, limit, after && prefix + after);
  return { data: { keys: keys.map((key) => key.slice(prefix.length)) } };
}

async function remove(call: Call, prefix: string): Promise<Response> {
  call.view.delete(await keyOf(call, prefix));
  // An entry from a time when case_sensitive_names was set.
  call.view.delete(prefix + call.fields.name);
  return NO_CONTENT;
}

export const mappingRoutes = [
  route(ldapAuthGroups, { list: (call) => list(call, GROUPS) }),
  route(ldapAuthGroup, {
    async read(call) {
      const group = await getJson<Group>(call.view, await keyOf(call, GROUPS));
      return group === undefined ? {} : { data: group };
    },
    async update(call) {
      const group: Group = { policies: sanitizePolicies(call.fields.policies ?? [], false) };
      putJson(call.view, await keyOf(call, GROUPS), group);
      return NO_CONTENT;
    },
    delete: (call) => remove(call, GROUPS),
  }),
  route(ldapAuthUsers, { list: (call) => list(call, USERS) }),
  route(ldapAuthUser, {
    async read(call) {
      const user = await getJson<User>(call.view, await keyOf(call, USERS));
      return user === undefined ? {} : { data: shownFields(USER_FIELDS, user) };
    },
    async update(call) {
      const { policies = [], groups = [] } = call.fields;
      const key = await keyOf(call, USERS);
      const nameOf = await nameNormalizer(call.view, GROUPS, (await getJson<User>(call.view, key))?.groups);
      const names: string[] = [];
      for (const name of groups) if (name !== '') names.push(await nameOf(name));
      const user: User = { policies: sanitizePolicies(policies, false), groups: [...new Set(names)].sort() };
      putJson(call.view, key, user);
      return NO_CONTENT;
    },
    delete: (call) => remove(call, USERS),
  }),
];
