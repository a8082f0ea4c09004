/**
 * Users that are locked out, as they are stored:
 *   local/core/locked-users/<accessor of the mount>/<hash of the user>   Lock
 *
 * DR secondaries have the entries too, so a lock outlives a promotion.
 */

import { toHex, utf8 } from '../../../base/bytes.ts';
import type { Env } from '../../../base/env.ts';
import { isFarFuture, nowFor } from '../../../base/steady-clock.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { eachKey } from '../../../storage/barrier/listing.ts';
import type { ReadTx, Store, Tx } from '../../../storage/barrier/store.ts';

export type Lock = {
  /** The user's alias name. */
  readonly user: string;
  /** When the lock began, ms since 1970. Absent in locks of older versions. */
  readonly since?: number;
  /** When it ends, ms since 1970. */
  readonly until: number;
};

export const LOCKS = 'local/core/locked-users/';
/** The number of locks read at a time. */
const PAGE = 500;

/** Returns the user's lock, which may have expired. */
export function getLock(tx: ReadTx, env: Env, accessor: string, user: string): Promise<Lock | undefined> {
  return getJson<Lock>(tx, lockKey(env, accessor, user));
}

export function putLock(tx: Tx, env: Env, accessor: string, lock: Lock): void {
  putJson(tx, lockKey(env, accessor, lock.user), lock);
}

export function dropLock(tx: Tx, env: Env, accessor: string, user: string): void {
  tx.delete(lockKey(env, accessor, user));
}

/** Users that are locked out now, by the accessor of their mount; of one mount when `accessor` is given. */
export async function lockedUsers(
  tx: ReadTx,
  now: number,
  accessor?: string,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, string[]>();
  const prefix = accessor === undefined ? LOCKS : `${LOCKS}${accessor}/`;
  for await (const { key, lock } of allLocks(tx, prefix)) {
    if (lock.until <= now) continue;
    const mount = key.slice(LOCKS.length).split('/', 1)[0] as string;
    found.getOrInsert(mount, []).push(lock.user);
  }
  return found;
}

/**
 * Deletes expired locks and moves those that begin far in the future to the present, at most a page of them, and returns their
 * number. Also reports how many users are locked out.
 */
export async function endLocks(store: Store, env: Env): Promise<number> {
  const now = env.clock.now();
  const { locked, over } = await store.read((tx) => classifyLocks(tx, now));
  env.metrics.gauge('vault.core.locked_users', locked);
  if (over.length === 0) return 0;
  await store.transact(async (tx) => {
    for (const key of over) {
      const lock = await getJson<Lock>(tx, key);
      // The user may have been locked out again meanwhile.
      if (lock !== undefined && lock.until <= now) tx.delete(key);
      else if (lock?.since !== undefined && isFarFuture(lock.since, now)) {
        const leftMs = lock.until - Math.max(lock.since, nowFor(env.clock, lock.since));
        putJson(tx, key, { ...lock, since: now, until: now + leftMs } satisfies Lock);
      }
    }
  });
  return over.length;
}

async function classifyLocks(
  tx: ReadTx,
  now: number,
): Promise<{ readonly locked: number; readonly over: readonly string[] }> {
  const over: string[] = [];
  let locked = 0;
  for await (const { key, lock } of allLocks(tx, LOCKS)) {
    if (lock.until > now) locked += 1;
    if (over.length < PAGE && (lock.until <= now || isFarFuture(lock.since ?? 0, now))) over.push(key);
  }
  return { locked, over };
}

async function* allLocks(
  tx: ReadTx,
  prefix: string,
): AsyncGenerator<{ readonly key: string; readonly lock: Lock }> {
  for await (const key of eachKey(tx, prefix, PAGE)) {
    const lock = await getJson<Lock>(tx, key);
    if (lock !== undefined) yield { key, lock };
  }
}

function lockKey(env: Env, accessor: string, user: string): string {
  return `${LOCKS}${accessor}/${toHex(env.crypto.sha256(utf8(user)))}`;
}
