/**
 * Each dynamic user has a serial number, counted by connection and epoch, and an entry for as long as it may exist.
 * Numbers are reserved in blocks, so that concurrent requests seldom write the same entry. An engine with one
 * connection for each mount gives it a constant name.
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
  /** Every number that this cluster knows to be in use is below it. */
  readonly reserved: number;
  /** Of a past epoch: when its users were last looked for, ms since 1970. */
  readonly searchTime?: number;
  /** The number at which a search that ran out of time goes on. */
  readonly resumeAt?: number;
};

/**
 * `leased` once a lease has the true end of the user. A put-back by an earlier version has left some database users with
 * two leases, so their renewals are noted for both. `createdAs` is the name that an external plugin has given an intended user.
 */
export type UserState =
  | 'intended'
  | 'leased'
  | { readonly renewedUntil?: number; readonly createdAs?: string };

export type IsRevoked = (view: ReadTx, id: UserId) => Promise<boolean>;

const BLOCK = 256;
const KEYS_PER_READ = 1000;

/** By the storage key of the series. */
const NEXT_SERIALS: Slot<Map<string, number>> = { create: () => new Map() };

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

/** Notes who has an entry now. The result tells later whether one of these users has been revoked since. */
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

/** Revocation statements may disable a user and leave it there. No search takes it for a lost one. */
export function noteLeftBehind(view: Tx, id: UserId): void {
  putJson(view, `left-${userKey(id)}`, true);
}

/** The entry outlasts the user, so that its own lease cannot be put back after its deletion. */
export function noteFound(view: Tx, id: UserId, leaseId: string): void {
  putJson(view, foundKey(id), leaseId);
}

/** Undefined unless a search has given the user a lease. */
export function getFoundLeaseId(view: ReadTx, id: UserId): Promise<string | undefined> {
  return getJson(view, foundKey(id));
}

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
