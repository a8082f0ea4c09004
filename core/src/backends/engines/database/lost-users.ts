/**
 * The search for users whose leases a failover has lost: lists a database's users, and determines their roles and expiry times.
 * The engine recognizes its users by the mark in their names: characters from a keyed hash.
 */

import type { Bytes } from '../../../base/bytes.ts';
import type { Pace } from '../../../base/pace.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import { defaultsOf } from '../../../model/logical/field-table.ts';
import type { MountEntry } from '../../../model/mounts/mount.ts';
import type { TtlLimits } from '../../../model/tokens/ttl.ts';
import { lifetimeOf, limitsOf } from '../../accounts/life.ts';
import { type LostUser, type Suspect, searchLost } from '../../accounts/lost-users.ts';
import { matchScore } from '../../accounts/names/mark.ts';
import { asRoot } from './account.ts';
import type { Connection } from './connection.ts';
import type { DatabaseUser } from './dialects/dialect.ts';
import { getRole, ROLE_FIELDS, ROLES, type Role, templateOf } from './role.ts';
import { targetDigest } from './session.ts';
import { endOfLost, type User } from './user.ts';

type Search = {
  readonly external: ExternalContext;
  readonly connection: Connection;
  readonly pace: Pace;
  readonly roles: readonly Role[];
  readonly limits: TtlLimits;
  /** The latest time at which the former primary can have created or renewed the users, ms since 1970. */
  readonly madeBy: number;
};

/** Searches for lost users. Returns the time of the next search, or undefined if none is needed. */
export async function searchLostUsers(
  external: ExternalContext,
  mount: MountEntry,
  connection: Connection,
): Promise<number | undefined> {
  if (connection.details.self_managed || connection.external) return undefined;
  const limits = limitsOf(mount, connection.limits);
  return searchLost(external, mount, {
    engine: 'database',
    connection: connection.name,
    list: () => asRoot(external, connection, async (users) => (await users.list()) ?? [], { isAside: true }),
    async identifier(madeBy, pace) {
      const roles = await rolesOf(external, connection, pace);
      return (suspect) => identify({ external, connection, pace, roles, limits, madeBy }, suspect);
    },
  });
}

/** Returns the connection's roles. The last is a placeholder, with the mount's TTLs, for a role that the failover also lost. */
async function rolesOf(
  external: ExternalContext,
  connection: Connection,
  pace: Pace,
): Promise<readonly Role[]> {
  const roles: Role[] = [];
  for (const name of await external.read((view) => view.list(ROLES))) {
    const role = await external.read((view) => getRole(view, name));
    if (role?.connection === connection.name) roles.push(role);
    await pace();
  }
  const unknown: Role = {
    ...defaultsOf(ROLE_FIELDS, { connection: connection.name }),
    name: '-',
    credential: { type: 'password', config: {} },
  };
  return [...roles, unknown];
}

/** Identifies a candidate as a lost user. Returns undefined if its name only resembles a mark. */
async function identify(
  search: Search,
  { id, hash, found }: Suspect<DatabaseUser>,
): Promise<LostUser | undefined> {
  const best = await likeliestRole(search, hash, found.name);
  if (best === undefined) return undefined;
  const { name: role, revocation } = best.role;
  const maxTime = search.madeBy + search.limits.maxTtlMs;
  const target = targetDigest(search.external.env, search.connection);
  const user: User = { ...id, name: found.name, isUnique: true, role, revocation, maxTime, target };
  return { user, expireTime: endOfLost(found, maxTime, best.life.expireTime) };
}

/** Picks the most likely role; among equals the one with the longest TTL, so that no user expires early. */
async function likeliestRole(
  { external: { env }, limits, madeBy, connection, roles, pace }: Search,
  hash: Bytes,
  name: string,
) {
  const candidates = [];
  for (const role of roles) {
    const score = matchScore(
      env,
      { template: templateOf(role, connection), hash, roleName: role.name },
      name,
    );
    if (score > 0)
      candidates.push({
        role,
        score,
        isKnown: role !== roles.at(-1),
        life: lifetimeOf(role, limits, madeBy),
      });
    await pace();
  }
  return candidates.sort(
    (a, b) => b.score - a.score || Number(b.isKnown) - Number(a.isKnown) || b.life.ttlMs - a.life.ttlMs,
  )[0];
}
