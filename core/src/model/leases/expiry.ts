/**
 * The expiry job, in bounded steps. An index in the store orders leases by expiry time, so a new primary reads its first rows and
 * scans nothing. The job runs only on the primary; secondaries get the revocations through the WAL.
 *
 * It finds its work outside of transactions, so that it conflicts with no login, and each scan continues where the last one
 * ended. Secrets are passed to the revoker, which calls their engines. After a failover, a lease may outlive its stored expiry by
 * a grace period, or by a renewal that is assumed to have been lost (`storeAssumed`).
 */

import { paceOf } from '../../base/pace.ts';
import { readUnvalidated, transactInBatches } from '../../storage/barrier/bulk.ts';
import type { ReadTx, Store } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { graceAt } from '../tokens/grace.ts';
import {
  LEASE_EXPIRES_PREFIX,
  LEASE_TOKEN_PREFIX,
  leaseExpiryKey,
  TOKEN_LEASE_ID_PATTERN,
} from '../tokens/keys.ts';
import { revokedTokens } from '../tokens/revoke.ts';
import { storeAssumed } from './assumed-renewal.ts';
import { graceEndOf } from './grace.ts';
import type { DueLease } from './lease.ts';
import { coversEngines, prefixJobs, stepPrefixJob } from './revoke-prefix.ts';
import type { SecretRevoker } from './secret-revoker.ts';
import { stepTidy, tidyPending } from './tidy.ts';
import {
  cleanRevokedTokens,
  EXPIRED_PER_BATCH_MAX,
  endTokens,
  REVOKED_PER_BATCH_MAX,
} from './token-cleanup.ts';

/** How many leases a step scans past secrets whose engines do not respond. */
const LEASES_PER_SCAN_MAX = 2500;

/** How often the job polls when no secret is about to expire. Lookups treat an expired token as invalid anyway. */
export const EXPIRY_INTERVAL_MS = 1000;
/** The pause between steps for each lease that a step scanned, so that scanning past a backlog takes a small share of the time. */
const PAUSE_MS_PER_LEASE = 0.25;

/** While the job is further behind than this, it also scans the leases that have recently become due. */
const RECENT_MS = 5000;

type Cursor = {
  /** The last key scanned. Undefined begins at the start of the index; after a scan it means that nothing more is due. */
  after: string | undefined;
  /**
   * Set for the scan of recently expired leases. It skips the tokens that exceed one step's batches, so that no secret waits for
   * their throttled deletion. The main scan ends those tokens later.
   */
  readonly skipsTokens?: true;
};

export type ExpiryStep = {
  /** How much the step did; 0 when there is nothing that it could begin. */
  readonly done: number;
  /**
   * Whether the job may be throttled after this step. False if it only scanned for secrets, or continued a revocation that may
   * cover some: they stay valid until it reaches them.
   */
  readonly isThrottled: boolean;
  /** The pause until the next step. */
  readonly pauseMs: number;
};

/** Parses a key of the expiry index. */
export function dueLeaseAt(key: string): DueLease {
  const row = key.slice(LEASE_EXPIRES_PREFIX.length);
  const slash = row.indexOf('/');
  return { id: row.slice(slash + 1), expireTime: Number(row.slice(0, slash)), key };
}

/** Returns the leases that expire at or before `now`, earliest first, after the key `after`. */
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
 * Creates the job's step, which cleans up after revoked tokens, continues prefix revocations, ends expired leases, and tidies.
 * Secrets go to the revoker, oldest first, which calls their engines. Those that have to wait for it stay in the index, and the
 * next step scans past them. One tenant's backlog does not delay the leases that become due meanwhile. A step takes up to
 * `batches` batches of each kind of token.
 */
export function createExpiry(
  store: Store,
  deps: TokenDeps,
  revoker: SecretRevoker,
): (batches?: number) => Promise<ExpiryStep> {
  const { clock } = deps.env;
  const withGrace = createGraces(store, deps);
  const oldest: Cursor = { after: undefined };
  /** The last key that a scan of the recent leases has passed. */
  let recent = '';
  const clean = createCleanup(store, deps);

  /**
   * Scans the leases that expire within the next interval, from the cursor on. It stops at the first page with tokens, unless it
   * `skipsTokens`.
   */
  async function scanDue(tx: ReadTx, { after: from, skipsTokens }: Cursor, limit: number) {
    const leases: DueLease[] = [];
    let after = from;
    do {
      const due = await dueLeases(tx, clock.now() + EXPIRY_INTERVAL_MS, limit, after);
      leases.push(...due);
      const last = due[limit - 1];
      after = last !== undefined && last.expireTime <= clock.now() ? last.key : undefined;
      if (!skipsTokens && due.some(({ id }) => TOKEN_LEASE_ID_PATTERN.test(id))) break;
    } while (after !== undefined && leases.length < LEASES_PER_SCAN_MAX);
    return { leases, after };
  }

  return async (batches = 1) => {
    const { cleaned, isUrgent } = await clean(batches);
    const first = await endDue(oldest, batches);
    const done = cleaned + first.done;
    const isThrottled = !isUrgent && (cleaned > 0 || first.isThrottled);
    const pauseMs = cleaned > 0 ? 0 : first.pauseMs;
    const now = clock.now();
    const horizon = leaseExpiryKey(now - RECENT_MS, '');
    if (oldest.after === undefined || oldest.after >= horizon) return { done, isThrottled, pauseMs };
    const cursor: Cursor = { after: recent > horizon ? recent : horizon, skipsTokens: true };
    const second = await endDue(cursor, batches);
    // A revocation is due at a time just before its commit.
    recent = cursor.after ?? leaseExpiryKey(now - EXPIRY_INTERVAL_MS, '');
    return {
      done: done + second.done,
      isThrottled: isThrottled || (!isUrgent && second.isThrottled),
      pauseMs: Math.min(pauseMs, second.pauseMs),
    };
  };

  async function endDue(cursor: Cursor, batches: number): Promise<ExpiryStep> {
    const limit = batches * EXPIRED_PER_BATCH_MAX;
    const { leases, after } = await readUnvalidated(store, (tx) => scanDue(tx, cursor, limit));
    cursor.after = after;
    const unextended = await storeAssumed(store, leases, clock.now(), deps);
    const found = await withGrace(unextended);
    const tokens = found
      .filter(({ id, expireTime }) => expireTime <= clock.now() && TOKEN_LEASE_ID_PATTERN.test(id))
      .slice(0, limit);
    await transactInBatches(store, tokens, EXPIRED_PER_BATCH_MAX, (tx, batch) => endTokens(tx, deps, batch));
    const secrets = found.filter(({ id }) => !TOKEN_LEASE_ID_PATTERN.test(id));
    const now = clock.now();
    const begun = secrets.filter((lease) => lease.expireTime <= now && revoker.begin(lease)).length;
    const extended = leases.length - unextended.length;
    const done = tokens.length + begun + extended;
    // Tokens in their grace period must not make the job pause before it has seen what is due after them.
    const continues = cursor.after !== undefined && (begun + extended > 0 || secrets.length < found.length);
    const isThrottled = tokens.length > 0;
    if (continues || isThrottled) return { done, isThrottled, pauseMs: 0 };
    const waitsMs = secrets.map(({ expireTime }) => expireTime - now).filter((ms) => ms > 0);
    const throttleMs = Math.ceil(found.length * PAUSE_MS_PER_LEASE);
    return { done, isThrottled, pauseMs: Math.max(throttleMs, Math.min(EXPIRY_INTERVAL_MS, ...waitsMs)) };
  }
}

/**
 * Creates a function that replaces each lease's expiry time with the end of its grace period. Such leases stay in the index, and
 * each step sees them again. So it caches their ends for one interval, within which it notices a revocation.
 */
function createGraces(store: Store, deps: TokenDeps) {
  const { env } = deps;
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
    // On a busy node each read waits for a turn of the event loop, so reading one lease after the other would outlast the grace
    // period.
    for (let at = 0; at < unknown.length; at += EXPIRED_PER_BATCH_MAX) {
      const page = unknown.slice(at, at + EXPIRED_PER_BATCH_MAX);
      await store.read((tx) =>
        Promise.all(page.map(async ({ id, key }) => ends.set(key, await graceEndOf(tx, id, now, deps)))),
      );
      await pace();
    }
    return leases.map((lease) => ({ ...lease, expireTime: ends.get(lease.key) ?? lease.expireTime }));
  };
}

/**
 * Creates the part of a step that continues revocations and tidy operations. It returns how much it did, and whether secrets may
 * wait for it.
 */
function createCleanup(
  store: Store,
  deps: TokenDeps,
): (batches: number) => Promise<{ cleaned: number; isUrgent: boolean }> {
  let after: string | undefined;
  let turn = 0;
  return async (batches) => {
    const limit = batches * REVOKED_PER_BATCH_MAX;
    const [revoked, jobs, isTidying] = await readUnvalidated(store, (tx) =>
      Promise.all([revokedTokens(tx, limit, after), prefixJobs(tx), tidyPending(tx)]),
    );
    const isUrgent =
      revoked.length + jobs.length > 0 &&
      (await readUnvalidated(
        store,
        async (tx) => (await tx.scan(LEASE_TOKEN_PREFIX, 1)).length > 0 || coversEngines(tx, jobs),
      ));
    // The end of a pass counts as work: tokens before the cursor may be unfinished.
    let done = after === undefined ? 0 : 1;
    after = revoked[limit - 1];
    done += await transactInBatches(store, revoked, REVOKED_PER_BATCH_MAX, (tx, ids) =>
      cleanRevokedTokens(tx, deps, ids),
    );
    // Round robin, so that a small job does not wait for the million leases of another.
    const job = jobs[++turn % Math.max(1, jobs.length)];
    if (job !== undefined) done += await stepPrefixJob(store, deps, job, batches);
    else if (isTidying) done += await stepTidy(store, deps);
    return { cleaned: done, isUrgent };
  };
}
