/**
 * Calls engines to revoke the secrets of leases in their external services. Concurrency is limited overall and for each role, so
 * a database that hangs delays neither tokens, nor other databases, nor other tenants. A role here is the path that issued the
 * secrets, such as `database/creds/app`. Failures are retried with backoff. After six attempts a lease is listed for operators,
 * and the attempts continue.
 */

import { backoffMs } from '@holdfast/api/retry';
import type { Arrivals } from '../../base/backlog.ts';
import type { Env } from '../../base/env.ts';
import { LEASE_REVOKE_ATTEMPTS_MAX } from '../../base/limits.ts';
import { namespaceLabel } from '../../base/namespace.ts';
import { ownerOfPath, Shares } from '../../base/shares.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import { leaseKey } from '../tokens/keys.ts';
import {
  type DueLease,
  deleteSecretLease,
  type LeaseRow,
  putSecretLease,
  type SecretLease,
} from './lease.ts';
import { loggedCause, revokeErrorOf } from './revoke.ts';

/** First wait after a failed revocation, doubled each time (Vault: 10 s, six attempts). */
const RETRY_FIRST_MS = 10_000;
export const RETRY_MS_MAX = 600_000;
/** The delay before a secret that was never confirmed is revoked a second time. */
const SECOND_REVOCATION_MS = 600_000;
/** Limits that tenants share: the roles with a revocation in progress, and further revocations of such roles. */
const ROLES_MAX = 1024;
const FURTHER_MAX = 128;
const RUNNING_OF_ROLE_MAX = 8;
/** The queue length for one role: more than a database revokes between two polls of the expiry job. */
const WAITING_OF_ROLE_MAX = 1024;
/** Revoked secrets whose leases are being deleted while their role continues with the next ones. */
const OVERLAPPED_MAX = 256;

export const REMOVED_BY_FORCE = 'the engine could not revoke a secret; its lease was removed by force';

/** Revokes the secret of `lease`. Succeeds if it is already gone, and throws on failure. */
export type RevokeSecret = (lease: SecretLease) => Promise<void>;

export interface SecretRevoker {
  /** Starts a revocation. False if it is already in progress, or if there are too many of its kind. */
  begin(lease: DueLease): boolean;
}

export type RevokerDeps = {
  readonly env: Env;
  readonly store: Store;
  /** Counts the leases that are being created. */
  readonly arrivals: Arrivals;
  readonly revokeSecret: RevokeSecret;
  /** The expiry time that a former primary gave the secret, if its engine knows of one. */
  readonly promisedUntil?: (lease: SecretLease) => Promise<number | undefined>;
  /** Runs a task. Its `ended` returns true once this node is no longer the active node of a primary, or has lost its write lease. */
  readonly run: (task: (ended: () => boolean) => Promise<void>) => void;
};

type RoleQueue = { running: number; readonly waiting: DueLease[] };

export function createSecretRevoker(deps: RevokerDeps): SecretRevoker {
  /** The queues, by the path that issued the secrets. */
  const queues = new Map<string, RoleQueue>();
  const queuedIds = new Set<string>();
  const roles = new Shares(ROLES_MAX);
  const further = new Shares(FURTHER_MAX);
  let overlapped = 0;
  let spentArrivals = 0;

  /**
   * Whether the next revocation may start before this one's commit has finished. Each newly created lease allows that once, so
   * that revocations keep up when more clients create leases than tasks revoke them.
   */
  function mayOverlap(): boolean {
    const { count } = deps.arrivals;
    if (spentArrivals === count || overlapped === OVERLAPPED_MAX) return false;
    spentArrivals = Math.max(spentArrivals, count - OVERLAPPED_MAX) + 1;
    return true;
  }

  async function revokeNext(queue: RoleQueue, due: DueLease, ended: () => boolean): Promise<void> {
    let isRevoked = false;
    try {
      isRevoked = await revoke(deps, due, ended);
    } finally {
      if (!isRevoked) queuedIds.delete(due.id);
    }
    if (!isRevoked) return;
    const commit = () =>
      deps.store.transact((tx) => noteSuccess(tx, deps, due)).finally(() => queuedIds.delete(due.id));
    if (queue.waiting.length === 0 || ended() || !mayOverlap()) return commit();
    overlapped += 1;
    deps.run(() => commit().finally(() => overlapped--));
  }

  /** Continues with the next lease at once, without waiting for the expiry job. */
  async function drainQueue(path: string, queue: RoleQueue, ended: () => boolean): Promise<void> {
    queue.running += 1;
    try {
      while (!ended()) {
        const due = queue.waiting.shift();
        if (due === undefined) break;
        await revokeNext(queue, due, ended);
      }
    } finally {
      queue.running -= 1;
      if (queue.running === 0) {
        for (const { id } of queue.waiting) queuedIds.delete(id);
        queues.delete(path);
      }
    }
  }

  return {
    begin(due) {
      const path = due.id.slice(0, due.id.lastIndexOf('/'));
      const queue = queues.get(path) ?? { running: 0, waiting: [] };
      if (queuedIds.has(due.id) || queue.waiting.length >= WAITING_OF_ROLE_MAX) return false;
      const shares = queue.running === 0 ? roles : further;
      const release = queue.running < RUNNING_OF_ROLE_MAX ? shares.take(ownerOfPath(due.id)) : undefined;
      if (release === undefined && queue.running === 0) return false;
      queues.set(path, queue);
      queuedIds.add(due.id);
      queue.waiting.push(due);
      if (release !== undefined) deps.run((ended) => drainQueue(path, queue, ended).finally(release));
      return true;
    },
  };
}

/** Returns whether the engine has revoked the secret. Any other outcome is stored here. */
async function revoke(deps: RevokerDeps, due: DueLease, ended: () => boolean): Promise<boolean> {
  const { store } = deps;
  const lease = await store.read((tx) => dueSecret(tx, due));
  if (lease === undefined) {
    await store.transact((tx) => dropStale(tx, due));
    return false;
  }
  try {
    const until = lease.revoked || lease.cancelled ? undefined : await deps.promisedUntil?.(lease);
    if (until !== undefined && until > deps.env.clock.now()) {
      await store.transact((tx) => keepUntil(tx, due, until));
      return false;
    }
    if (ended()) return false;
    const revoked = stopwatch(deps.env, 'vault.expire.revoke');
    await deps.revokeSecret(lease);
    revoked();
    deps.env.metrics.increment('vault.expire.lease_expiration', 1, {
      namespace: namespaceLabel(lease.namespace),
    });
  } catch (failure) {
    // The next active node starts again, because this attempt was cut short.
    if (!ended()) await store.transact((tx) => noteFailure(tx, deps, due, failure));
    return false;
  }
  return true;
}

async function noteSuccess(tx: Tx, deps: RevokerDeps, due: DueLease): Promise<void> {
  const lease = await dueSecret(tx, due);
  if (lease === undefined) return;
  if (lease.unconfirmed) scheduleSecondRevocation(tx, deps, lease);
  else deleteSecretLease(tx, lease);
}

/**
 * Schedules a second revocation. The outcome of the request that creates this secret is unknown, and the external service may
 * execute it long after the timeout.
 */
function scheduleSecondRevocation(tx: Tx, { env }: RevokerDeps, lease: SecretLease): void {
  const { unconfirmed: _over, cancelled: _known, revokeError: _past, ...rest } = lease;
  putSecretLease(
    tx,
    { ...rest, tokenId: '', revoked: true, retryTime: env.clock.now() + SECOND_REVOCATION_MS },
    lease,
  );
}

async function keepUntil(tx: Tx, due: DueLease, expireTime: number): Promise<void> {
  const lease = await dueSecret(tx, due);
  if (lease === undefined || lease.revoked || lease.cancelled) return;
  const { unconfirmed, attempts, retryTime, revokeError, irrevocable, ...kept } = lease;
  putSecretLease(tx, { ...kept, expireTime }, lease);
}

/** The lease, unless its expiry time has changed since. */
async function dueSecret(tx: ReadTx, due: DueLease): Promise<SecretLease | undefined> {
  const [indexed, row] = await Promise.all([tx.get(due.key), getJson<LeaseRow>(tx, leaseKey(due.id))]);
  return indexed !== undefined && row?.kind === 'secret' ? row : undefined;
}

/** Deletes an index row that leads to no secret. There should be none. */
async function dropStale(tx: Tx, due: DueLease): Promise<void> {
  const row = await getJson<LeaseRow>(tx, leaseKey(due.id));
  if (row?.kind !== 'secret') tx.delete(due.key);
}

async function noteFailure(tx: Tx, { env }: RevokerDeps, due: DueLease, failure: unknown): Promise<void> {
  const lease = await dueSecret(tx, due);
  if (lease === undefined) return;
  const attempts = (lease.attempts ?? 0) + 1;
  const gaveUp = attempts >= LEASE_REVOKE_ATTEMPTS_MAX;
  if (lease.forced) {
    deleteSecretLease(tx, lease);
  } else {
    putSecretLease(
      tx,
      {
        ...lease,
        attempts,
        retryTime: env.clock.now() + backoffMs(attempts - 1, RETRY_FIRST_MS, RETRY_MS_MAX),
        revokeError: revokeErrorOf(failure),
        ...(gaveUp && { irrevocable: true as const }),
      },
      lease,
    );
  }
  tx.afterCommit(() => {
    env.metrics.increment('vault.expire.lease_expiration.error', 1, {
      namespace: namespaceLabel(lease.namespace),
    });
    const message = lease.forced
      ? REMOVED_BY_FORCE
      : gaveUp
        ? 'lease is irrevocable'
        : 'failed to revoke lease';
    env.log
      .named('expiration')
      .write('error', message, { lease_id: lease.id, attempts, error: loggedCause(failure) });
  });
}
