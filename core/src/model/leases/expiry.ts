/**
 * The expiry job, in bounded steps. The order of leases by their end is an index in the store, so a new primary reads
 * its first rows and scans nothing. It runs on the primary alone: followers learn the ends from the records.
 */

import { REVOCATION_OF_MANY_ROWS_MAX, REVOCATION_ROWS_MAX } from '../../base/limits.ts';
import { namespaceLabel } from '../../base/namespace.ts';
import { paceOf } from '../../base/pace.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { graceAt } from '../tokens/grace.ts';
import { LEASE_EXPIRES_PREFIX, leaseExpiryKey, leaseKey, OF_TOKEN, tokenKey } from '../tokens/keys.ts';
import { cleanRevoked, closeRevoked, revokedTokens, revokeTree } from '../tokens/revoke.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { graceEndOf } from './grace.ts';
import type { LeaseRow } from './lease.ts';
import { revokeLeasesOfToken } from './revoke.ts';
import { prefixJobsPending, stepPrefixJobs } from './revoke-prefix.ts';
import type { SecretRevoker } from './secret-revoker.ts';
import { stepTidy, tidyPending } from './tidy.ts';

/** An expired token touches at most about 20 rows. */
export const LEASES_PER_STEP_MAX: number = Math.floor(REVOCATION_ROWS_MAX / 20);
const REVOKED_TOKENS_PER_STEP_MAX = 64;
/** How far a step looks behind secrets whose engines do not answer. */
const PAGES_PER_STEP_MAX = 25;

/** How often the job looks when no secret is about to end. A token is dead for lookups at its end anyway. */
export const EXPIRY_INTERVAL_MS = 1000;
/** Steps lie so far apart for each lease that they meet: looking behind a backlog takes a small share of the time. */
const PAUSE_MS_PER_LEASE = 0.25;

/** While the job is further behind than this, it also looks at what has become due since. */
const RECENT_MS = 5000;

/** Undefined begins at the start of the index, and says afterwards that nothing more is due. */
type Cursor = { after: string | undefined };

export type ExpiryStep = {
  /** How much the step did; 0 when there is nothing that it could begin. */
  readonly done: number;
  /** Until the next step. */
  readonly pauseMs: number;
};

export type DueLease = { readonly id: string; readonly expireTime: number; readonly key: string };

/** What a key of the index says. */
export function dueLeaseAt(key: string): DueLease {
  const row = key.slice(LEASE_EXPIRES_PREFIX.length);
  const slash = row.indexOf('/');
  return { id: row.slice(slash + 1), expireTime: Number(row.slice(0, slash)), key };
}

/** Leases whose end is at or before `now`, earliest first, behind the key `after`. */
export async function dueLeases(
  tx: ReadTx,
  now: number,
  limit: number,
  after?: string,
): Promise<readonly DueLease[]> {
  const due: DueLease[] = [];
  for (const key of await tx.scan(LEASE_EXPIRES_PREFIX, limit, after)) {
    const lease = dueLeaseAt(key);
    if (lease.expireTime > now) break;
    due.push(lease);
  }
  return due;
}

/**
 * Makes the job's step: cleaning behind revoked tokens, revocations of prefixes, ended leases, tidying.
 * Secrets go to the revoker, oldest first, which asks their engines.
 * Those that have to wait for it stay in the index, and the next step looks behind them. One tenant's backlog does not
 * hold up the leases that become due meanwhile.
 */
export function createExpiry(
  store: Store,
  deps: TokenDeps,
  revoker: SecretRevoker,
): () => Promise<ExpiryStep> {
  const { clock } = deps.env;
  const withGrace = createGraces(store, deps);
  const oldest: Cursor = { after: undefined };
  /** The last key that a look at the recent leases has passed. */
  let recent = '';
  let turn = 0;

  /** What ends within the next interval, behind the last look: at most as many tokens as a step takes, and the secrets between them. */
  async function look(tx: ReadTx, cursor: Cursor): Promise<readonly DueLease[]> {
    const found: DueLease[] = [];
    for (let page = 0; page < PAGES_PER_STEP_MAX; page++) {
      const due = await dueLeases(tx, clock.now() + EXPIRY_INTERVAL_MS, LEASES_PER_STEP_MAX, cursor.after);
      found.push(...due);
      const last = due[LEASES_PER_STEP_MAX - 1];
      cursor.after = last !== undefined && last.expireTime <= clock.now() ? last.key : undefined;
      if (cursor.after === undefined || due.some(({ id }) => OF_TOKEN.test(id))) break;
    }
    return found;
  }

  return async () => {
    const idle = await store.read(async (tx) => {
      const due = await dueLeases(tx, clock.now() + EXPIRY_INTERVAL_MS, 1);
      const revoked = await revokedTokens(tx, 1);
      return (
        due.length === 0 && revoked.length === 0 && !(await prefixJobsPending(tx)) && !(await tidyPending(tx))
      );
    });
    if (idle) return { done: 0, pauseMs: EXPIRY_INTERVAL_MS };
    turn += 1;
    const cleaned = await store.transact((tx) => cleanStep(tx, deps, turn));
    const first = await endDue(oldest);
    const done = cleaned + first.done;
    const pauseMs = cleaned > 0 ? 0 : first.pauseMs;
    const now = clock.now();
    const horizon = leaseExpiryKey(now - RECENT_MS, '');
    if (oldest.after === undefined || oldest.after >= horizon) return { done, pauseMs };
    const cursor: Cursor = { after: recent > horizon ? recent : horizon };
    const second = await endDue(cursor);
    // A revocation is due at a time just before its commit.
    recent = cursor.after ?? leaseExpiryKey(now - EXPIRY_INTERVAL_MS, '');
    return { done: done + second.done, pauseMs: Math.min(pauseMs, second.pauseMs) };
  };

  async function endDue(cursor: Cursor): Promise<ExpiryStep> {
    const found = await withGrace(await store.read((tx) => look(tx, cursor)));
    const tokens = found.filter(({ id, expireTime }) => expireTime <= clock.now() && OF_TOKEN.test(id));
    if (tokens.length > 0) await endTokens(store, deps, tokens);
    const secrets = found.filter(({ id }) => !OF_TOKEN.test(id));
    const now = clock.now();
    const begun = secrets.filter((lease) => lease.expireTime <= now && revoker.begin(lease)).length;
    const done = tokens.length + begun;
    // Tokens in their grace must not make the job rest before it has seen what is due behind them.
    const goesOn = cursor.after !== undefined && (begun > 0 || secrets.length < found.length);
    if (goesOn || done > begun) return { done, pauseMs: 0 };
    const waitsMs = secrets.map(({ expireTime }) => expireTime - now).filter((ms) => ms > 0);
    const restMs = Math.ceil(found.length * PAUSE_MS_PER_LEASE);
    return { done, pauseMs: Math.max(restMs, Math.min(EXPIRY_INTERVAL_MS, ...waitsMs)) };
  }
}

/**
 * Makes a function that gives each lease the end of its grace as its end. Such leases stay in the index, and each step meets
 * them again. So it remembers their ends for an interval, within which it notices a revocation.
 */
function createGraces(store: Store, { env }: TokenDeps) {
  const ends = new Map<string, number | undefined>();
  let since = 0;
  return async (leases: readonly DueLease[]): Promise<readonly DueLease[]> => {
    const now = env.clock.now();
    if (Math.abs(now - since) >= EXPIRY_INTERVAL_MS) {
      ends.clear();
      since = now;
    }
    if (leases.length === 0 || (await store.read((tx) => graceAt(tx, now))) === undefined) return leases;
    const unknown = leases.filter(({ key }) => !ends.has(key));
    const pace = paceOf(env);
    // On a busy node each read waits a turn, so one lease after the other would outlast the grace.
    for (let at = 0; at < unknown.length; at += LEASES_PER_STEP_MAX) {
      const page = unknown.slice(at, at + LEASES_PER_STEP_MAX);
      await store.read((tx) =>
        Promise.all(page.map(async ({ id, key }) => ends.set(key, await graceEndOf(tx, id, now)))),
      );
      await pace();
    }
    return leases.map((lease) => ({ ...lease, expireTime: ends.get(lease.key) ?? lease.expireTime }));
  };
}

async function cleanStep(tx: Tx, deps: TokenDeps, turn: number): Promise<number> {
  let rows = 0;
  for (const id of await revokedTokens(tx, REVOKED_TOKENS_PER_STEP_MAX)) {
    if (rows >= REVOCATION_ROWS_MAX) return rows;
    const step = await cleanRevoked(tx, id, REVOCATION_ROWS_MAX - rows);
    rows += step.rows + 1;
    if (!step.done) continue;
    // A lease that is made due touches about five rows.
    const leasesMax = Math.max(1, Math.floor((REVOCATION_ROWS_MAX - rows) / 5));
    rows += 5 * (await revokeLeasesOfToken(tx, deps, id, leasesMax));
    await closeRevoked(tx, id);
  }
  if (rows > 0) return rows;
  const revoked = await stepPrefixJobs(tx, deps, turn);
  return revoked > 0 ? revoked : stepTidy(tx, deps);
}

/** Ends tokens whose time has come. */
export async function endTokens(store: Store, deps: TokenDeps, due: readonly DueLease[]): Promise<void> {
  await store.transact(async (tx) => {
    for (const lease of due) {
      // Renewed meanwhile: its row has moved.
      if ((await tx.get(lease.key)) === undefined) continue;
      const row = await getJson<LeaseRow>(tx, leaseKey(lease.id));
      const token = row?.kind === 'auth' && (await getJson<TokenEntry>(tx, tokenKey(row.tokenId)));
      if (token && (await revokeTree(tx, deps, token.id, REVOCATION_OF_MANY_ROWS_MAX))) {
        const labels = { namespace: namespaceLabel(token.namespace) };
        tx.afterCommit(() => deps.env.metrics.increment('vault.expire.lease_expiration', 1, labels));
        continue;
      }
      if (row !== undefined) tx.delete(leaseKey(lease.id));
      tx.delete(lease.key);
    }
  });
}
