/** The search for users whose leases a failover has lost. It lists the entries where the roles create theirs. */
import { lifeOf } from '../../../accounts/life.ts';
import { type LostUser, type Suspect, searchLost } from '../../../accounts/lost-users.ts';
import { likeness } from '../../../accounts/names/mark.ts';
import type { Duty } from '../../../accounts/upkeep.ts';
import type { Env } from '../../../base/env.ts';
import { paceOf } from '../../../base/pace.ts';
import { CONNECTIONS, DIRECTORY, getRoot, type Root } from '../../../directory/connection.ts';
import { parseDn } from '../../../directory/names.ts';
import { asRoot } from '../../../directory/root.ts';
import { hasRootAccount } from '../../../directory/rotation.ts';
import { find } from '../../../directory/session.ts';
import type { World } from '../../../logical/reach.ts';
import type { TtlLimits } from '../../../tokens/ttl.ts';
import type { Config } from '../config.ts';
import { getRole, type Home, homeOf, ROLES, type Role, templateOf } from './role.ts';
import { isPlainName } from './templates.ts';
import type { User } from './user.ts';

/** With the roles that create their users there. */
type Listed = { readonly name: string; readonly roles: readonly Role[] };

/** Below the page limits of Active Directory and OpenLDAP. */
const PAGE_SIZE = 500;

export const searchDuty: Duty = {
  prefix: CONNECTIONS,
  runsOnSecondary: true,
  async run(world, _name, mount) {
    const root = await world.read(getRoot<Config>);
    if (root === undefined || !hasRootAccount(root)) return undefined;
    const limits = {
      defaultTtlMs: mount.config.defaultLeaseTtlMs || root.connection.limits.defaultTtlMs,
      maxTtlMs: mount.config.maxLeaseTtlMs || root.connection.limits.maxTtlMs,
    };
    return searchLost<Listed>(world, mount, {
      engine: 'ldap',
      connection: DIRECTORY,
      list: () => listUsers(world, root),
      identifier: async (madeBy) => async (suspect) => identify(world.env, limits, madeBy, suspect),
    });
  },
};

async function listUsers(world: World, root: Root): Promise<readonly Listed[]> {
  const pace = paceOf(world.env);
  const homes = new Map<string, Home & { readonly roles: Role[] }>();
  for (const key of await world.read((view) => view.scan(ROLES, Number.POSITIVE_INFINITY))) {
    const role = await world.read((view) => getRole(view, key.slice(ROLES.length)));
    const home = role && homeOf(world.env, role);
    if (role !== undefined && home !== undefined) {
      const id = JSON.stringify(home).toLowerCase();
      homes.set(id, { ...home, roles: [...(homes.get(id)?.roles ?? []), role] });
    }
    await pace();
  }
  const users: Listed[] = [];
  for (const { parent, before, after, roles } of homes.values()) {
    const query = { base: parent, scope: 'one', aliases: 'never', pageSize: PAGE_SIZE } as const;
    for (const { dn } of await asRoot(world, root, (session) =>
      find(session, root.connection.settings, query),
    )) {
      const value = parseDn(dn)?.[0]?.value ?? '';
      const name = value.slice(before.length, value.length - after.length);
      if (before + name + after === value && isPlainName(name)) users.push({ name, roles });
      await pace();
    }
  }
  return users;
}

/** Among equally likely roles the one with the longest TTL, so that no user ends early. */
function identify(
  env: Env,
  limits: TtlLimits,
  madeBy: number,
  { id, hash, found }: Suspect<Listed>,
): LostUser | undefined {
  const [best] = found.roles
    .map((role) => ({
      role,
      score: likeness(env, { template: templateOf(role), hash, roleName: role.name }, found.name),
      expireTime: lifeOf(role, limits, madeBy).expireTime,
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
