/**
 * Finds the users that a former primary made and this cluster has no lease of, by the marks in their names, and gives each a
 * lease. Applications are using them, so they end when their own leases would have ended, and no earlier.
 */
import { getJson, putJson } from '../../barrier/json-entry.ts';
import type { Tx } from '../../barrier/store.ts';
import { viewOf } from '../../barrier/view.ts';
import type { Bytes } from '../../base/bytes.ts';
import { type Pace, paceOf } from '../../base/pace.ts';
import { registerOrphanLease } from '../../leases/register.ts';
import type { World } from '../../logical/reach.ts';
import type { MountEntry } from '../../mounts/mount.ts';
import type { TtlLimits } from '../../tokens/ttl.ts';
import { asRoot } from './account.ts';
import { type Connection, dialectOf } from './connection.ts';
import type { DatabaseUser } from './dialects/dialect.ts';
import { likeness, MARK_LENGTH_MIN, markBeginnings, serialHasher } from './names/mark.ts';
import { getRole, lifeOf, ROLES, type Role, templateOf } from './role.ts';
import { AFTERMATH_MS, getSeed } from './seed.ts';
import { getSeries, isAccountedFor, putSeries, type SeriesId, setUserState, type UserId } from './serials.ts';
import { endInDatabase, type User } from './user.ts';

/** When a connection was last searched, and how many users all searches found. */
export type Findings = { readonly time: number; readonly count: number };

type Search = {
  readonly world: World;
  readonly mount: MountEntry;
  readonly connection: Connection;
  readonly pace: Pace;
  readonly roles: readonly Role[];
  readonly limits: TtlLimits;
  /** The latest time at which the former primary made or renewed the users, ms since 1970. */
  readonly madeBy: number;
  /** By every run of letters in their names that could begin a mark. */
  readonly users: ReadonlyMap<string, DatabaseUser>;
};

/** A search ends after so many serial numbers in a row without a user. */
const GAP_MAX = 20_000;
/** Below the last reservation: its block, and the requests that were under way. */
const LOOK_BACK = 5000;
const EPOCHS_MAX = 8;
/** A first search that comes so soon after a promotion sees the users as they were at the promotion. */
const PROMPT_MS = 10_000;
/** The pause between two searches is as long as the failover is past, within these bounds. */
const PAUSE_MS_MIN = 5000;
const PAUSE_MS_MAX = 3_600_000;

export function getFindings(view: Tx, connection: string): Promise<Findings | undefined> {
  return getJson(view, `findings/${connection}`);
}

/** Gives the time of the next search; undefined when none is needed. */
export async function searchLostUsers(
  world: World,
  mount: MountEntry,
  connection: Connection,
): Promise<number | undefined> {
  const open = await openSeries(world, connection);
  if (open.length === 0 || connection.details.self_managed) return undefined;
  const pace = paceOf(world.env);
  const users = await indexed(
    await asRoot(world, connection, (session) => dialectOf(connection).users(session), { isAside: true }),
    pace,
  );
  const limits = {
    defaultTtlMs: mount.config.defaultLeaseTtlMs || connection.limits.defaultTtlMs,
    maxTtlMs: mount.config.maxLeaseTtlMs || connection.limits.maxTtlMs,
  };
  const promotion = world.epochs().at(-1)?.time ?? 0;
  const listed = world.env.clock.now();
  const isFirst = ((await world.read((view) => getFindings(view, connection.name)))?.time ?? 0) <= promotion;
  const madeBy = isFirst && listed < promotion + PROMPT_MS ? promotion : listed;
  const search = {
    world,
    mount,
    connection,
    pace,
    users,
    limits,
    madeBy,
    roles: await rolesOf(world, connection, pace),
  };
  for (const id of open) await searchSeries(search, id);
  const now = world.env.clock.now();
  await world.write((view) => addFindings(view, connection.name, now, 0));
  return now + Math.min(Math.max(now - promotion, PAUSE_MS_MIN), PAUSE_MS_MAX);
}

/** The past epochs that no search has seen after their aftermath, latest first. */
async function openSeries(world: World, { name }: Connection): Promise<readonly SeriesId[]> {
  const epochs = world.epochs().slice(-EPOCHS_MAX - 1);
  const open: SeriesId[] = [];
  for (const [at, next] of epochs.slice(1).entries()) {
    const id = { connection: name, epoch: epochs[at]?.id ?? '' };
    const { searchTime = 0 } = await world.read((view) => getSeries(view, id));
    if (searchTime < next.time + AFTERMATH_MS) open.unshift(id);
  }
  return open;
}

async function indexed(users: readonly DatabaseUser[], pace: Pace): Promise<Search['users']> {
  const index = new Map<string, DatabaseUser>();
  for (const user of users) {
    for (const run of user.name.toLowerCase().split(/[^a-z0-9]/)) {
      for (let at = 0; at + MARK_LENGTH_MIN <= run.length; at++) {
        const letters = run.slice(at, at + MARK_LENGTH_MIN);
        // Statements may derive the names of further roles from that of the user.
        if (user.name.length <= (index.get(letters) ?? user).name.length) index.set(letters, user);
      }
    }
    await pace();
  }
  return index;
}

/** The last one stands for a role that the failover lost too: it has the times of the mount. */
async function rolesOf(world: World, connection: Connection, pace: Pace): Promise<readonly Role[]> {
  const roles: Role[] = [];
  for (const name of await world.read((view) => view.list(ROLES))) {
    const role = await world.read((view) => getRole(view, name));
    if (role?.connection === connection.name) roles.push(role);
    await pace();
  }
  const unknown: Role = {
    ...{ name: '-', connection: connection.name, ttlMs: 0, maxTtlMs: 0 },
    ...{ creation: [], revocation: [], renewal: [], rollback: [] },
    credential: { type: 'password', config: {} },
  };
  return [...roles, unknown];
}

async function searchSeries(search: Search, id: SeriesId): Promise<void> {
  const { world, users, pace } = search;
  const hashOf = serialHasher(world.env.crypto, await world.read(getSeed), id.connection, id.epoch);
  let { reserved } = await world.read((view) => getSeries(view, id));
  for (
    let serial = Math.max(0, reserved - LOOK_BACK);
    users.size > 0 && serial < reserved + GAP_MAX;
    serial++
  ) {
    const hash = hashOf(serial);
    const [ofRandom, ofUuid] = markBeginnings(hash);
    const found = users.get(ofRandom) ?? users.get(ofUuid);
    if (found !== undefined && (await claim(search, { ...id, serial }, hash, found)))
      reserved = Math.max(reserved, serial + 1);
    if (serial % 64 === 0) await pace();
    if (world.signal.aborted) throw world.signal.reason;
  }
  await world.write(async (view) => putSeries(view, id, { reserved, searchTime: world.env.clock.now() }));
}

/** Whether the user is the engine's. It has a lease afterwards. */
async function claim(search: Search, id: UserId, hash: Bytes, found: DatabaseUser): Promise<boolean> {
  const { world, mount } = search;
  const { env, turn: storage } = world;
  if (await world.read((view) => isAccountedFor(view, id))) return true;
  const best = await likeliestRole(search, hash, found.name);
  if (best === undefined) return false;
  const { role, life } = best;
  const user: User = {
    ...id,
    name: found.name,
    isUnique: true,
    role: role.name,
    revocation: role.revocation,
    maxTime: search.madeBy + search.limits.maxTtlMs,
  };
  const origin = {
    path: `${mount.path}creds/${role.name}`,
    mountPath: mount.path,
    mountType: mount.type,
    storage,
  };
  const lease = await world.writeAll(async (tx) => {
    const view = viewOf(tx, storage);
    setUserState(view, user, 'leased');
    await addFindings(view, id.connection, env.clock.now(), 1);
    return registerOrphanLease(
      tx,
      env,
      { ...origin, internal: user },
      endInDatabase(found, user.maxTime) ?? life.expireTime,
    );
  });
  env.metrics.increment('holdfast.database.recovered_users');
  env.log.named('database').write('warn', 'found a user whose lease a failover lost, and gave it a new one', {
    username: user.name,
    lease_id: lease.id,
  });
  return true;
}

/** Among equally likely roles the one with the longest TTL, so that no user ends early. */
async function likeliestRole(
  { world: { env }, limits, madeBy, connection, roles, pace }: Search,
  hash: Bytes,
  name: string,
) {
  const candidates = [];
  for (const role of roles) {
    const score = likeness(env, { template: templateOf(role, connection), hash, roleName: role.name }, name);
    if (score > 0)
      candidates.push({
        role,
        score,
        isKnown: role !== roles.at(-1),
        life: lifeOf(role, limits, madeBy),
      });
    await pace();
  }
  return candidates.sort(
    (a, b) => b.score - a.score || Number(b.isKnown) - Number(a.isKnown) || b.life.ttlMs - a.life.ttlMs,
  )[0];
}

async function addFindings(view: Tx, connection: string, time: number, count: number): Promise<void> {
  const before = await getFindings(view, connection);
  putJson(view, `findings/${connection}`, { time, count: (before?.count ?? 0) + count } satisfies Findings);
}
