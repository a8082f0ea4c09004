/**
 * Each dynamic user has a serial number, counted by connection and epoch, and a storage entry for as long as it may exist. A
 * series is the numbers of one connection in one epoch. After a failover, a search uses them to find the users whose leases were
 * lost. Numbers are reserved in blocks, so that concurrent requests seldom write the same entry. An engine with one connection
 * for each mount gives it a constant name.
 */

import type { Slot } from '../../base/memory.ts';
import type { Pace } from '../../base/pace.ts';
import type { Context } from '../../model/logical/context.ts';
import type { ExternalContext } from '../../model/logical/external-call.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import { currentEpoch } from './seed.ts';

export type SeriesId = { readonly connection: string; readonly epoch: string };
export type UserId = SeriesId & { readonly serial: number };

export type Series = {
  /** Every serial number that this cluster knows to be in use is below this one. */
  readonly reserved: number;
  /** For a past epoch: when its users were last searched for, ms since 1970. */
  readonly searchTime?: number;
  /** The serial number at which an interrupted search resumes. */
  readonly resumeAt?: number;
};

/**
 * The state of a dynamic user: `intended` before the external system has confirmed its creation, and `leased` once a lease has
 * the user's real expiry. A put-back by an earlier version left some database users with two leases, so their renewals are
 * recorded for both. `createdAs` is the name that an external plugin gave an intended user.
 */
export type UserState =
  'intended' | 'leased' | { readonly renewedUntil?: number; readonly createdAs?: string };

export type IsRevoked = (view: ReadTx, id: UserId) => Promise<boolean>;

const BLOCK = 256;
const KEYS_PER_READ = 1000;

/** The next serial number of each series, by its storage key. */
const NEXT_SERIALS: Slot<Map<string, number>> = { create: () => new Map() };

/** Allocates the next serial number of a connection in the current epoch. */
export async function takeSerial(
  context: Pick<Context, 'view' | 'instance' | 'epochs'>,
  connection: string,
): Promise<UserId> {
  const id = { connection, epoch: currentEpoch(context) };
  const { reserved } = await getSeries(context.view, id);
  const nextSerials = context.instance.memory(NEXT_SERIALS);
  const key = seriesKey(id);
  const next = nextSerials.get(key);
  // After a start, or after another node has served, the rest of the last block may be in use.
  const serial = next === undefined || next <= reserved - BLOCK ? reserved : next;
  nextSerials.set(key, serial + 1);
  if (serial >= reserved) putSeries(context.view, id, { reserved: serial + BLOCK });
  return { ...id, serial };
}

export async function getSeries(view: ReadTx, id: SeriesId): Promise<Series> {
  return (await getJson<Series>(view, seriesKey(id))) ?? { reserved: 0 };
}

export function putSeries(view: Tx, id: SeriesId, series: Series): void {
  putJson(view, seriesKey(id), series);
}

export function getUserState(view: ReadTx, id: UserId): Promise<UserState | undefined> {
  return getJson(view, userKey(id));
}

export function setUserState(view: Tx, id: UserId, state: UserState | undefined): void {
  if (state === undefined) view.delete(userKey(id));
  else putJson(view, userKey(id), state);
}

export async function hasUsers(view: ReadTx, connection: string): Promise<boolean> {
  return (await view.scan(`user/${connection}/`, 1)).length > 0;
}

/** Records which users have an entry now. The returned function reports whether one of them has been revoked since. */
export async function watchRevocations(
  { read }: Pick<ExternalContext, 'read'>,
  series: readonly SeriesId[],
  pace: Pace,
): Promise<IsRevoked> {
  const present = new Set<string>();
  for (const id of series) {
    let page: readonly string[] = [];
    do {
      const after = page.at(-1);
      page = await read((view) => view.scan(usersPrefix(id), KEYS_PER_READ, after));
      for (const key of page) present.add(key);
      await pace();
    } while (page.length === KEYS_PER_READ);
  }
  return async (view, id) => present.has(userKey(id)) && (await getUserState(view, id)) === undefined;
}

export async function connectionsWithUsers(view: ReadTx): Promise<readonly string[]> {
  return (await view.list('user/')).map((folder) => folder.slice(0, -1));
}

/**
 * Records that a revoked user may remain: revocation statements may only disable it. The search then does not mistake it for a
 * lost one.
 */
export function noteLeftBehind(view: Tx, id: UserId): void {
  putJson(view, `left-${userKey(id)}`, true);
}

/**
 * Records the lease that a search gave a user. The entry outlives the user, so that its original lease cannot be put back after
 * its deletion.
 */
export function noteFound(view: Tx, id: UserId, leaseId: string): void {
  putJson(view, foundKey(id), leaseId);
}

/** Returns the ID of the lease that a search gave the user, if any. */
export function getFoundLeaseId(view: ReadTx, id: UserId): Promise<string | undefined> {
  return getJson(view, foundKey(id));
}

/** Whether this cluster has a lease for the user, or has revoked it and left it behind, so that it is not lost. */
export async function isAccountedFor(view: ReadTx, id: UserId): Promise<boolean> {
  return (
    ((await getUserState(view, id)) ?? 'intended') !== 'intended' ||
    (await view.get(`left-${userKey(id)}`)) !== undefined
  );
}

function seriesKey({ connection, epoch }: SeriesId): string {
  return `series/${connection}/${epoch}`;
}

function foundKey(id: UserId): string {
  return `${seriesKey(id)}/found/${id.serial}`;
}

function usersPrefix({ connection, epoch }: SeriesId): string {
  return `user/${connection}/${epoch}/`;
}

export function userKey(id: UserId): string {
  return `${usersPrefix(id)}${id.serial}`;
}
