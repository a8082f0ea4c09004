/** auth/<mount>/map/teams and map/users, and the mappings as they are stored: below those paths, by lowercased name. */

import { githubTeam, githubTeams, githubUser, githubUsers } from '@holdfast/api/endpoints/github';
import { JSON_KEYS_MAX } from '../../../base/limits.ts';
import { badRequest } from '../../../base/refusal.ts';
import { type Context, deleting, type Route, route } from '../../../model/logical/context.ts';
import { lowerCaseNamesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { unsupportedPath } from '../role-name.ts';

/** A team's or user's name and its policies, both as they were written. */
export type Mapping = { readonly key: string; readonly value?: string | undefined };

type Call = Context<typeof githubTeam>;

export const TEAMS = 'map/teams/';
export const USERS = 'map/users/';

/** The name of the mapping that applies to every login. */
const DEFAULT = 'default';
const NAME = /^[\w-]+$/;

export const mappingRoutes: readonly Route[] = [
  route(githubTeams, listing(TEAMS)),
  route(githubTeam, handlers(TEAMS), exists(TEAMS)),
  route(githubUsers, listing(USERS)),
  route(githubUser, handlers(USERS), exists(USERS)),
];

/** The policies that the mappings in `folder` assign to `names`. */
export async function mappedPolicies(
  view: ReadTx,
  folder: string,
  names: readonly string[],
): Promise<readonly string[]> {
  // The test comes first: lowercasing turns some other characters into ASCII letters.
  const keys = [DEFAULT, ...names].filter((name) => NAME.test(name)).map((name) => name.toLowerCase());
  const mappings: (Mapping | undefined)[] = [];
  for (const key of new Set(keys)) mappings.push(await getJson<Mapping>(view, folder + key));
  return mappings.flatMap(policiesIn);
}

/** Returns the policy names of a mapping, in lower case. */
export function policiesIn(mapping: Mapping | undefined): readonly string[] {
  const names = (mapping?.value ?? '').split(',');
  return names.map((name) => name.trim().toLowerCase()).filter((name) => name !== '');
}

function listing(folder: string) {
  const list = lowerCaseNamesIn(folder);
  return { read: list, list };
}

function handlers(folder: string) {
  return {
    // Clients rely on Vault's 200 without data for a missing mapping.
    read: async (call: Call) => ({ data: (await getJson<Mapping>(call.view, keyOf(folder, call))) ?? null }),
    async update(call: Call) {
      const { key, value } = call.fields;
      if ((value ?? '').split(',', JSON_KEYS_MAX + 1).length > JSON_KEYS_MAX)
        throw badRequest(`value has more than ${JSON_KEYS_MAX} policies`);
      putJson(call.view, keyOf(folder, call), { key, value } satisfies Mapping);
      return NO_CONTENT;
    },
    delete: deleting((call: Call) => keyOf(folder, call)),
  };
}

function exists(folder: string) {
  return async (call: Call) => (await call.view.get(keyOf(folder, call))) !== undefined;
}

function keyOf(folder: string, { fields: { key } }: Call): string {
  if (!NAME.test(key)) throw unsupportedPath();
  return folder + key.toLowerCase();
}
