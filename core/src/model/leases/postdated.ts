/**
 * Expires the leases that were issued before the clock was set back. Such a lease is "postdated": the expiry index has it too
 * late by the size of that jump. `nowFor` gives the current time on the clock by which it was issued. Their times are not
 * rewritten, because the current clock may be the wrong one.
 */

import { intervalAfter } from '../../base/budget.ts';
import type { Signal, StepBack } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { nowFor } from '../../base/steady-clock.ts';
import { readUnvalidated } from '../../storage/barrier/bulk.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { leaseKey, tokenKey } from '../tokens/keys.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { dueLeases } from './expiry.ts';
import type { DueLease, LeaseRow } from './lease.ts';
import { RETRY_MS_MAX, type SecretRevoker } from './secret-revoker.ts';
import { EXPIRED_PER_BATCH_MAX, endTokens } from './token-cleanup.ts';

const PAUSE_MS_MIN = 5000;
/** A round reads every lease, so rounds take only this share of the time. */
const ROUND_SHARE = 0.05;

/**
 * Creates the job's step, which returns the pause until the next. It reads nothing unless the clock has gone back and such leases
 * are left.
 */
export function createPostdatedExpiry(
  store: Store,
  deps: TokenDeps,
  revoker: SecretRevoker,
): (signal: Signal) => Promise<number> {
  const { clock } = deps.env;
  let settled: StepBack | undefined;
  return async (signal) => {
    const step = clock.stepBack?.();
    if (step === settled) return PAUSE_MS_MIN;
    const [started, pace] = [clock.monotonic(), paceOf(deps.env)];
    let areLeft = false;
    let after: string | undefined;
    do {
      const page = await readUnvalidated(store, async (tx) => {
        const leases = await dueLeases(tx, Number.POSITIVE_INFINITY, EXPIRED_PER_BATCH_MAX, after);
        return Promise.all(leases.map((lease) => withStartTime(tx, lease)));
      });
      const postdated = page.filter(({ begun }) => nowFor(clock, begun) > clock.now());
      const due = postdated.filter(({ begun, expireTime }) => expireTime <= nowFor(clock, begun));
      const tokens = due.filter(({ isToken }) => isToken);
      if (tokens.length > 0) await store.transact((tx) => endTokens(tx, deps, tokens));
      for (const lease of due) if (!lease.isToken) revoker.begin(lease);
      areLeft ||= postdated.length > 0;
      after = page.at(-1)?.key;
      await pace();
    } while (after !== undefined && !signal.aborted);
    if (!areLeft) settled = step;
    return intervalAfter(clock.monotonic() - started, ROUND_SHARE, PAUSE_MS_MIN);
  };
}

/**
 * Adds `begun` to a lease: the time of its issue, last renewal or last revocation attempt, which tells by which clock its expiry
 * was set.
 */
async function withStartTime(tx: ReadTx, lease: DueLease) {
  const row = await getJson<LeaseRow>(tx, leaseKey(lease.id));
  if (row?.kind === 'secret') {
    const begun = Math.max(
      row.lastRenewal ?? row.issueTime,
      (row.retryTime ?? 0) - RETRY_MS_MAX,
      row.revoked ? row.expireTime : 0,
    );
    return { ...lease, isToken: false, begun };
  }
  const token = row && (await getJson<TokenEntry>(tx, tokenKey(row.tokenId)));
  return { ...lease, isToken: true, begun: token?.lastRenewalTime ?? token?.creationTime ?? 0 };
}
