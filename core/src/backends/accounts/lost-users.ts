/**
 * Finds dynamic users that a former primary created and for which this cluster has no lease, and gives each a lease. They are
 * recognized by the mark in their names: a keyed hash of the user's serial number. A series is the serial numbers of one
 * connection in one epoch. Applications are using them, so they expire when their original leases would have, and no earlier.
 */

import type { Bytes } from '../../base/bytes.ts';
import { type Pace, paceOf } from '../../base/pace.ts';
import { Refusal } from '../../base/refusal.ts';
import { registerOrphanLease } from '../../model/leases/register.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import type { Json } from '../../model/logical/request.ts';
import { type MountEntry, mountRequestPath } from '../../model/mounts/mount.ts';
import { mountByUuid } from '../../model/mounts/table.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { MARK_LENGTH_MIN, markPrefixes, serialHasher } from './names/mark.ts';
import { AFTERMATH_MS, getSeed } from './seed.ts';
import {
  getSeries,
  type IsRevoked,
  isAccountedFor,
  noteFound,
  putSeries,
  type SeriesId,
  setUserState,
  type UserId,
  watchRevocations,
} from './serials.ts';

/** When a connection was last searched, and how many users all searches found. */
export type SearchStats = { readonly time: number; readonly count: number };

/** A user as the external system lists it. */
type Listed = { readonly name: string };

/** A candidate: a user whose name contains the prefix of a mark. */
export type Suspect<Found> = { readonly id: UserId; readonly hash: Bytes; readonly found: Found };

/** A user whose lease was lost. `user` is stored as the engine's data of the new lease, which is created below `creds/<role>`. */
export type LostUser = {
  readonly user: UserId & Json & { readonly name: string; readonly role: string };
  readonly expireTime: number;
};

/** Identifies a candidate as a lost user. Returns undefined if its name only resembles a mark. */
export type Identify<Found> = (suspect: Suspect<Found>) => Promise<LostUser | undefined>;

/** The engine-specific part of searching one connection for lost users. */
export type Finder<Found extends Listed> = {
  /** The engine's name in logs and metrics. */
  readonly engine: string;
  readonly connection: string;
  readonly list: () => Promise<readonly Found[]>;
  /**
   * Returns the function that identifies candidates. `madeBy` is the latest time at which the former primary created or renewed
   * the users, ms since 1970.
   */
  readonly identifier: (madeBy: number, pace: Pace) => Promise<Identify<Found>>;
};

type Search<Found extends Listed> = Pick<Finder<Found>, 'engine' | 'connection'> & {
  readonly external: ExternalContext;
  readonly mount: MountEntry;
  readonly pace: Pace;
  readonly identify: Identify<Found>;
  /** The users, indexed by every substring of their names that could be the prefix of a mark. */
  readonly users: ReadonlyMap<string, Found>;
  /** Whether a user was revoked since before `users` were listed. Such a user has no entry, like a lost one. */
  readonly isRevoked: IsRevoked;
  adopted: number;
};

/**
 * A search stops after this many consecutive serial numbers without a user. A repeated search stops sooner: it allows one such
 * number for each SERIAL_MS since the previous search.
 */
const GAP_MAX = 20_000;
const SERIAL_MS = 10;
/** The new leases of one step are written in one WAL entry. */
const SERIALS_PER_STEP = 128;
/** On a busy node a search takes several tasks, each well within the deadline. */
const TASK_MS_MAX = 10_000;
/**
 * Serial numbers are reserved in blocks. A search starts this far below the last known reservation, to cover the reserved block
 * and the requests that were in flight.
 */
const SEARCH_MARGIN = 5000;
const EPOCHS_MAX = 8;
/** A first search that starts within this time of a promotion sees the users as they were at the promotion. */
const PROMPT_MS = 10_000;
/** The pause between two searches equals the time since the failover, within these bounds. */
const PAUSE_MS_MIN = 5000;
const PAUSE_MS_MAX = 3_600_000;

export function getSearchStats(view: ReadTx, connection: string): Promise<SearchStats | undefined> {
  return getJson(view, `findings/${connection}`);
}

/** Searches one connection for lost users. Returns the time of the next search, or undefined if none is needed. */
export async function searchLost<Found extends Listed>(
  external: ExternalContext,
  mount: MountEntry,
  { engine, connection, list, identifier }: Finder<Found>,
): Promise<number | undefined> {
  const open = await seriesToSearch(external, connection);
  if (open.length === 0) return undefined;
  const pace = paceOf(external.env);
  const begun = external.env.clock.now();
  const isRevoked = await watchRevocations(external, open, pace);
  const users = await indexByMarkPrefix(await list(), pace);
  const promotion = external.epochs().at(-1)?.time ?? 0;
  const listed = external.env.clock.now();
  const isFirst = ((await external.read((view) => getSearchStats(view, connection)))?.time ?? 0) <= promotion;
  const madeBy = isFirst && begun < promotion + PROMPT_MS ? promotion : listed;
  const identify = await identifier(madeBy, pace);
  const search = { engine, connection, external, mount, pace, users, identify, isRevoked, adopted: 0 };
  const deadline = external.env.clock.monotonic() + TASK_MS_MAX;
  for (const id of open) {
    if (!(await searchSeries(search, id, deadline))) return external.env.clock.now();
  }
  const now = external.env.clock.now();
  await external.write((view) => addSearchStats(view, connection, now, 0));
  return now + Math.min(Math.max(now - promotion, PAUSE_MS_MIN), PAUSE_MS_MAX);
}

/**
 * Returns the series of the past epochs that still need a search, least recently searched first. An epoch needs none once it has
 * been searched AFTERMATH_MS or more after it ended.
 */
async function seriesToSearch(external: ExternalContext, connection: string): Promise<readonly SeriesId[]> {
  const epochs = external.epochs().slice(-EPOCHS_MAX - 1);
  const open: (readonly [SeriesId, number])[] = [];
  for (const [at, next] of epochs.slice(1).entries()) {
    const id = { connection, epoch: epochs[at]?.id ?? '' };
    const { searchTime = 0 } = await external.read((view) => getSeries(view, id));
    if (searchTime < next.time + AFTERMATH_MS) open.unshift([id, searchTime]);
  }
  return open.sort((a, b) => a[1] - b[1]).map(([id]) => id);
}

async function indexByMarkPrefix<Found extends Listed>(
  users: readonly Found[],
  pace: Pace,
): Promise<Map<string, Found>> {
  const index = new Map<string, Found>();
  for (const user of users) {
    for (const run of user.name.toLowerCase().split(/[^a-z0-9]/)) {
      for (let at = 0; at + MARK_LENGTH_MIN <= run.length; at++) {
        const characters = run.slice(at, at + MARK_LENGTH_MIN);
        // Prefer the shortest name, because creation statements may derive the names of further roles from that of the user.
        if (user.name.length <= (index.get(characters) ?? user).name.length) index.set(characters, user);
      }
    }
    await pace();
  }
  return index;
}

/** Searches the serial numbers of one epoch. Returns false if the time ran out. */
async function searchSeries<Found extends Listed>(
  search: Search<Found>,
  series: SeriesId,
  deadline: number,
): Promise<boolean> {
  const { external, users, pace } = search;
  const { crypto, clock } = external.env;
  const hashOf = serialHasher(crypto, await external.read(getSeed), series.connection, series.epoch);
  const { searchTime = 0, ...stored } = await external.read((view) => getSeries(view, series));
  const gap = Math.min(GAP_MAX, Math.max(PAUSE_MS_MIN, clock.now() - searchTime) / SERIAL_MS);
  let { reserved, resumeAt: serial = Math.max(0, reserved - SEARCH_MARGIN) } = stored;
  const isDone = () => users.size === 0 || serial >= reserved + gap;
  while (!isDone() && clock.monotonic() < deadline && !external.signal.aborted) {
    const suspects: Suspect<Found>[] = [];
    for (const end = serial + SERIALS_PER_STEP; serial < end; serial++) {
      const hash = hashOf(serial);
      const [randomPrefix, uuidPrefix] = markPrefixes(hash);
      const found = users.get(randomPrefix) ?? users.get(uuidPrefix);
      if (found !== undefined) suspects.push({ id: { ...series, serial }, hash, found });
    }
    if (suspects.length > 0) {
      await adoptUnknown(search, suspects);
      reserved = Math.max(reserved, serial);
    }
    await pace();
  }
  const progress = isDone() ? { searchTime: clock.now() } : { searchTime, resumeAt: serial };
  await external.write(async (view) => putSeries(view, series, { reserved, ...progress }));
  return isDone();
}

/** Creates a lease for each candidate that is identified as a lost user and has no lease here. */
async function adoptUnknown<Found extends Listed>(
  search: Search<Found>,
  suspects: readonly Suspect<Found>[],
): Promise<void> {
  const { engine, external, mount, connection } = search;
  const { env } = external;
  const storage = external.instance.prefix;
  const isKnown = async (view: ReadTx, id: UserId) =>
    (await isAccountedFor(view, id)) || search.isRevoked(view, id);
  const known = await external.read((view) => Promise.all(suspects.map(({ id }) => isKnown(view, id))));
  const lost: LostUser[] = [];
  for (const suspect of suspects.filter((_, at) => !known[at])) {
    const identified = await search.identify(suspect);
    if (identified !== undefined) lost.push(identified);
  }
  if (lost.length === 0) return;
  const adopted = await external.writeAll(async (tx) => {
    // A disabled mount loses the credentials that a revocation needs.
    if ((await mountByUuid(tx, mount, mount.uuid)) === undefined)
      throw new Refusal(503, 'the mount has been disabled');
    const view = await external.instance.view(tx);
    const origin = { mountPath: mountRequestPath(mount), mountType: mount.type, storage };
    // A lease may have been put back or revoked meanwhile.
    const leased = await Promise.all(lost.map(({ user }) => isKnown(view, user)));
    const unleased = lost.filter((_, at) => !leased[at]);
    for (const [at, { user, expireTime }] of unleased.entries()) {
      setUserState(view, user, 'leased');
      const lease = registerOrphanLease(
        tx,
        env,
        { ...origin, path: `${mount.path}creds/${user.role}`, internal: user },
        // Many users get the same expiry. Spacing them by a millisecond drops the oldest first.
        expireTime + search.adopted + at,
      );
      noteFound(view, user, lease.id);
    }
    await addSearchStats(view, connection, env.clock.now(), unleased.length);
    return unleased;
  });
  search.adopted += adopted.length;
  env.metrics.increment(`holdfast.${engine}.recovered_users`, adopted.length);
  for (const { user } of adopted) {
    env.log.named(engine).write('warn', 'found a user whose lease was lost, and created a new lease', {
      username: user.name,
      role: user.role,
      mount: mountRequestPath(mount),
    });
  }
}

async function addSearchStats(view: Tx, connection: string, time: number, count: number): Promise<void> {
  const before = await getSearchStats(view, connection);
  putJson(view, `findings/${connection}`, {
    time,
    count: (before?.count ?? 0) + count,
  } satisfies SearchStats);
}
