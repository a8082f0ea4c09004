/**
 * The search for dynamic users whose leases a failover has lost. It lists the directory entries in the locations where the roles
 * create users, and recognizes the engine's own by a keyed hash in their names. `madeBy` is the latest time at which the former
 * primary can have created one.
 */

import {
  DirectoryFailure,
  type DirectorySession,
  type Entry,
  failedAs,
  hasResult,
  RESULT,
} from '../../../../base/directories.ts';
import type { Env } from '../../../../base/env.ts';
import { paceOf } from '../../../../base/pace.ts';
import type { ExternalContext } from '../../../../model/logical/external-call.ts';
import type { TtlLimits } from '../../../../model/tokens/ttl.ts';
import { lifetimeOf, limitsOf } from '../../../accounts/life.ts';
import { type LostUser, type Suspect, searchLost } from '../../../accounts/lost-users.ts';
import { matchScore } from '../../../accounts/names/mark.ts';
import type { Duty } from '../../../accounts/upkeep.ts';
import { CONNECTIONS, DIRECTORY, getRoot, type Root } from '../../../directory/connection.ts';
import { escapeFilterValue, parseDn } from '../../../directory/names.ts';
import { asRoot } from '../../../directory/root.ts';
import { hasRootAccount } from '../../../directory/rotation.ts';
import { find } from '../../../directory/session.ts';
import type { Config } from '../config.ts';
import { getRole, ROLES, type Role, templateOf, type UserLocation, userLocationOf } from './role.ts';
import { isPlainName } from './templates.ts';
import type { User } from './user.ts';

/** A directory entry, with the roles that create their users in its location. */
type Listed = { readonly name: string; readonly roles: readonly Role[] };

/** Below the page limits of Active Directory and OpenLDAP. */
const PAGE_SIZE = 500;

/** The background task that runs the search. */
export const searchDuty: Duty = {
  prefix: CONNECTIONS,
  runsOnSecondary: true,
  async run(external, _name, mount) {
    const root = await external.read(getRoot<Config>);
    if (root === undefined || !hasRootAccount(root)) return undefined;
    const limits = limitsOf(mount, root.connection.limits);
    const refusals: string[] = [];
    const next = await searchLost<Listed>(external, mount, {
      engine: 'ldap',
      connection: DIRECTORY,
      list: () => listUsers(external, root, refusals),
      identifier: async (madeBy) => async (suspect) => identify(external.env, limits, madeBy, suspect),
    });
    if (refusals.length > 0) throw new DirectoryFailure('refused', refusals.join('; '));
    return next;
  },
};

/**
 * Lists the entries that may be dynamic users. A search that the directory refuses is added to `refusals`, and does not hide the
 * users of other roles.
 */
async function listUsers(
  external: ExternalContext,
  root: Root,
  refusals: string[],
): Promise<readonly Listed[]> {
  const pace = paceOf(external.env);
  const locations = new Map<string, UserLocation & { readonly roles: Role[] }>();
  for (const key of await external.read((view) => view.scan(ROLES, Number.POSITIVE_INFINITY))) {
    const role = await external.read((view) => getRole(view, key.slice(ROLES.length)));
    const location = role && userLocationOf(external.env, role);
    if (role !== undefined && location !== undefined) {
      const id = JSON.stringify(location).toLowerCase();
      locations.set(id, { ...location, roles: [...(locations.get(id)?.roles ?? []), role] });
    }
    await pace();
  }
  const users: Listed[] = [];
  for (const { roles, ...location } of locations.values()) {
    const { before, after } = location;
    for (const { dn } of await asRoot(external, root, (session) =>
      entriesOf(session, root, location, roles, refusals),
    )) {
      const value = parseDn(dn)?.[0]?.value ?? '';
      const name = value.slice(before.length, value.length - after.length);
      if (before + name + after === value && isPlainName(name)) users.push({ name, roles });
      await pace();
    }
  }
  return users;
}

/**
 * Lists the entries in one location. By default OpenLDAP returns 500 across all pages; beyond that, only names with the
 * templates' prefixes are listed.
 */
async function entriesOf(
  session: DirectorySession,
  { connection }: Root,
  { parent, attribute, before }: UserLocation,
  roles: readonly Role[],
  refusals: string[],
): Promise<readonly Entry[]> {
  const query = { base: parent, scope: 'one', aliases: 'never', pageSize: PAGE_SIZE } as const;
  const refused = (error: unknown): readonly Entry[] => {
    if (!failedAs(error, 'refused')) throw error;
    refusals.push(`failed to list the users below "${parent}": ${error.message}`);
    return [];
  };
  try {
    return await find(session, connection.settings, query);
  } catch (error) {
    if (!hasResult(error, RESULT.sizeLimitExceeded)) return refused(error);
  }
  const found: (readonly Entry[])[] = [];
  for (const start of new Set(roles.map((role) => before + templateOf(role).replace(/\s*\{\{.*/s, '')))) {
    const filter = `(${attribute}=${escapeFilterValue(start)}*)`;
    found.push(await find(session, connection.settings, { ...query, filter }).catch(refused));
  }
  return found.flat();
}

/** Identifies a lost user. Among equally likely roles it picks the one with the longest TTL, so that no user expires early. */
function identify(
  env: Env,
  limits: TtlLimits,
  madeBy: number,
  { id, hash, found }: Suspect<Listed>,
): LostUser | undefined {
  const [best] = found.roles
    .map((role) => ({
      role,
      score: matchScore(env, { template: templateOf(role), hash, roleName: role.name }, found.name),
      expireTime: lifetimeOf(role, limits, madeBy).expireTime,
    }))
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score || b.expireTime - a.expireTime);
  if (best === undefined) return undefined;
  const { role, expireTime } = best;
  const values = {
    name: found.name,
    password: '',
    role: role.name,
    displayName: '',
    issueTime: madeBy,
    expireTime,
  };
  const user: User = { ...id, ...values, kind: 'user', deletion: role.deletion, isUnique: true };
  return { user, expireTime };
}
