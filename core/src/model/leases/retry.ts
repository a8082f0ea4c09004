/** Ends the backoff of failed revocations, when their cause may be gone. */
import type { Env, Signal } from '../../base/env.ts';
import { paceOf } from '../../base/pace.ts';
import { readUnvalidated } from '../../storage/barrier/bulk.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { leaseExpiryKey, leaseKey, TOKEN_LEASE_ID_PATTERN } from '../tokens/keys.ts';
import { dueLeases } from './expiry.ts';
import { type LeaseRow, putSecretLease } from './lease.ts';
import { RETRY_MS_MAX } from './secret-revoker.ts';

const PAGE_LEASES_MAX = 50;

/** Retries failed revocations. It reads only the part of the expiry index that a backoff reaches. */
export async function retryRevocations(store: Store, env: Env, signal: Signal): Promise<void> {
  const [now, pace] = [env.clock.now(), paceOf(env)];
  let after: string | undefined = leaseExpiryKey(now + 1, '');
  while (after !== undefined && !signal.aborted) {
    const from: string = after;
    const page = await readUnvalidated(store, (tx) =>
      dueLeases(tx, now + RETRY_MS_MAX, PAGE_LEASES_MAX, from),
    );
    await store.transact(async (tx) => {
      for (const { id } of page) {
        const lease = TOKEN_LEASE_ID_PATTERN.test(id) ? undefined : await getJson<LeaseRow>(tx, leaseKey(id));
        if (lease?.kind === 'secret' && lease.retryTime !== undefined && lease.revokeError !== undefined)
          putSecretLease(tx, { ...lease, retryTime: now }, lease);
      }
    });
    after = page[PAGE_LEASES_MAX - 1]?.key;
    await pace();
  }
}
