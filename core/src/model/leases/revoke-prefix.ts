/**
 * Revokes all leases below a prefix: a first part at once, and the rest through the expiry job. To release a lease is to delete
 * it without revoking its secret.
 */

import { toHex, utf8 } from '../../base/bytes.ts';
import { sameJson } from '../../base/json.ts';
import { REVOCATION_LEASES_INLINE_MAX, REVOKED_PREFIXES_MAX } from '../../base/limits.ts';
import { stopwatch } from '../../base/stopwatch.ts';
import { readUnvalidated, transactInBatches } from '../../storage/barrier/bulk.ts';
import { getJson, putJson } from '../../storage/barrier/json-entry.ts';
import type { ReadTx, Store, Tx } from '../../storage/barrier/store.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { LEASE_PREFIX, leaseKey, tokenKey } from '../tokens/keys.ts';
import { storedTokenById } from '../tokens/lookup.ts';
import type { LeaseOwner } from '../tokens/owner.ts';
import {
  addRevokedPrefix,
  dropRevokedPrefix,
  revocationName,
  revokedPrefixes,
} from '../tokens/revoked-prefixes.ts';
import { deleteSecretLease, type LeaseRow, putSecretLease, type SecretLease } from './lease.ts';
import { owns } from './owned.ts';
import { type RevokeOutcome, revokeLease } from './revoke.ts';

/** Revocations of prefixes that need more than one transaction. */
export const JOBS = 'local/lease/revoking/';

export type PrefixJob = {
  /** Lease id prefix, ends with "/". */
  readonly prefix: string;
  /** The last lease ID that was processed. */
  readonly after: string | undefined;
  /** Leases issued after this time are not revoked, ms since 1970. */
  readonly before: number;
  /** Absent in jobs that an earlier version began. */
  readonly force?: boolean;
  readonly owner?: LeaseOwner | undefined;
  /**
   * Set for a job that releases leases. Secrets issued up to this time are still revoked, on behalf of an earlier job that this
   * one has replaced.
   */
  readonly releasesAfter?: number | undefined;
};

export type PrefixRevocation = {
  /** Removes leases whose engines cannot revoke, too. */
  readonly force: boolean;
  /** Absent: whatever is below the prefix. */
  readonly owner?: LeaseOwner;
  /** Drops the leases of secrets without revoking them, as `releaseLease` does. */
  readonly releases?: boolean;
  /** Maximum leases ended in this transaction; never more than REVOCATION_LEASES_INLINE_MAX. */
  readonly leasesMax?: number;
};

/**
 * Revokes every lease below `prefix`, or the one with exactly this ID. Returns how many this transaction processed, and whether
 * the expiry job continues with them or with others. Tokens that it has not reached are already invalid.
 */
export async function revokePrefix(
  tx: Tx,
  deps: TokenDeps,
  prefix: string,
  { force, owner, releases, leasesMax = REVOCATION_LEASES_INLINE_MAX }: PrefixRevocation,
): Promise<{ readonly revoked: number; readonly more: boolean }> {
  const revoked = stopwatch(deps.env, force ? 'vault.expire.revoke-force' : 'vault.expire.revoke-prefix');
  if (!prefix.endsWith('/')) {
    const one = await revokeOwned(tx, deps, prefix, { force, owner });
    if (one !== undefined) return { revoked: 1, more: one === 'due' };
  }
  const folder = prefix.endsWith('/') ? prefix : `${prefix}/`;
  const limit = Math.min(leasesMax, REVOCATION_LEASES_INLINE_MAX);
  const keys = await tx.scan(LEASE_PREFIX + folder, limit);
  const revocation = { prefix: folder, force, owner };
  const earlier = releases ? await getJson<PrefixJob>(tx, jobKey(deps, revocation)) : undefined;
  const releasesAfter = releases ? (earlier?.releasesAfter ?? earlier?.before ?? 0) : undefined;
  const done = await Promise.all(
    keys.map((key) =>
      revokeOwned(tx, deps, key.slice(LEASE_PREFIX.length), { ...revocation, releasesAfter }),
    ),
  );
  if (keys.length > 0) tx.afterCommit(revoked);
  const beyond = keys.length === limit;
  if (beyond) {
    const before = deps.env.clock.now();
    await addRevokedPrefix(tx, { prefix: folder, before, owner });
    const after = keys.at(-1)?.slice(LEASE_PREFIX.length);
    const job: PrefixJob = { ...revocation, after, before, releasesAfter };
    putJson(tx, jobKey(deps, job), job);
  }
  return {
    revoked: done.filter((one) => one !== undefined).length,
    more: beyond || done.includes('due'),
  };
}

/** Starts the job of another cluster from its beginning, unless one here covers the same leases. */
export async function repeatPrefixJob(tx: Tx, deps: TokenDeps, job: PrefixJob): Promise<void> {
  const { prefix, before, owner } = job;
  if (((await getJson<PrefixJob>(tx, jobKey(deps, job)))?.before ?? 0) >= before) return;
  await addRevokedPrefix(tx, { prefix, before, owner });
  putJson(tx, jobKey(deps, job), { ...job, after: undefined } satisfies PrefixJob);
}

/**
 * Drops the lease of a secret, which stays valid. False, and nothing changes, when the secret is due for revocation already: by itself, with
 * its token, or below a prefix whose job does not release it.
 */
export async function releaseLease(tx: Tx, deps: TokenDeps, id: string): Promise<boolean> {
  const lease = await getJson<LeaseRow>(tx, leaseKey(id));
  if (lease?.kind !== 'secret' || lease.revoked || lease.unconfirmed) return false;
  if (lease.tokenId !== '' && !(await storedTokenById(tx, deps, lease.tokenId))) return false;
  if ((await pendingEndOf(tx, deps, lease)) === 'revoked') return false;
  deleteSecretLease(tx, lease);
  return true;
}

/** Returns whether a prefix revocation in progress will revoke or release the lease of a secret. */
export async function pendingEndOf(
  tx: ReadTx,
  deps: Pick<TokenDeps, 'env'>,
  { id, issueTime }: SecretLease,
): Promise<'revoked' | 'released' | undefined> {
  let end: 'released' | undefined;
  for (const other of await revokedPrefixes(tx)) {
    if (!id.startsWith(other.prefix) || issueTime > other.before) continue;
    if (other.owner !== undefined && !(await owns(tx, other.owner, id))) continue;
    const job = await getJson<PrefixJob>(tx, jobKey(deps, other));
    if (issueTime <= (job?.releasesAfter ?? other.before)) return 'revoked';
    end = 'released';
  }
  return end;
}

/** One bounded step of the revocation that is stored at `key`; returns the number of leases that it processed. */
export async function stepPrefixJob(
  store: Store,
  deps: TokenDeps,
  key: string,
  batches: number,
): Promise<number> {
  const job = await store.read((tx) => getJson<PrefixJob>(tx, key));
  if (job === undefined) return 0;
  const limit = batches * REVOCATION_LEASES_INLINE_MAX;
  const after = job.after === undefined ? undefined : LEASE_PREFIX + job.after;
  // A lease that this scan misses was committed after the revocation.
  const keys = await readUnvalidated(store, (tx) => tx.scan(LEASE_PREFIX + job.prefix, limit, after));
  const ids = keys.map((lease) => lease.slice(LEASE_PREFIX.length));
  await transactInBatches(store, ids, REVOCATION_LEASES_INLINE_MAX, async (tx, batch) => {
    const covered = await Promise.all(batch.map(async (id) => (await issueTimeOf(tx, id)) <= job.before));
    await Promise.all(batch.filter((_, at) => covered[at]).map((id) => revokeOwned(tx, deps, id, job)));
    return batch.length;
  });
  await store.transact(async (tx) => {
    // Another revocation of the prefix has restarted the job.
    if (!sameJson(await getJson(tx, key), job)) return;
    if (ids.length === limit) return putJson(tx, key, { ...job, after: ids.at(-1) } satisfies PrefixJob);
    tx.delete(key);
    await dropRevokedPrefix(tx, job.prefix, job.owner);
  });
  return Math.max(1, ids.length);
}

/** Returns the keys of the revocations of prefixes that are in progress. */
export function prefixJobs(tx: ReadTx): Promise<readonly string[]> {
  return tx.scan(JOBS, REVOKED_PREFIXES_MAX);
}

/** Whether one of the revocations at `keys` covers more than the tokens of auth methods. */
export async function coversEngines(tx: ReadTx, keys: readonly string[]): Promise<boolean> {
  const jobs = await Promise.all(keys.map((key) => getJson<PrefixJob>(tx, key)));
  return jobs.some((job) => job !== undefined && !`/${job.prefix}`.includes('/auth/'));
}

async function revokeOwned(
  tx: Tx,
  deps: TokenDeps,
  id: string,
  { force, owner, releasesAfter }: Pick<PrefixJob, 'force' | 'owner' | 'releasesAfter'>,
): Promise<RevokeOutcome> {
  if (owner !== undefined && !(await owns(tx, owner, id))) return undefined;
  if (releasesAfter !== undefined && (await releaseLease(tx, deps, id))) return 'ended';
  const revoked = await revokeLease(tx, deps, id, force);
  if (revoked !== 'due' || owner?.kind !== 'mount') return revoked;
  const lease = await getJson<SecretLease>(tx, leaseKey(id));
  if (lease !== undefined) putSecretLease(tx, { ...lease, left: true }, lease);
  return revoked;
}

function jobKey(deps: Pick<TokenDeps, 'env'>, job: Pick<PrefixJob, 'prefix' | 'owner'>): string {
  return JOBS + toHex(deps.env.crypto.sha256(utf8(revocationName(job))));
}

async function issueTimeOf(tx: ReadTx, id: string): Promise<number> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row === undefined) return Number.POSITIVE_INFINITY;
  if (row.kind === 'secret') return row.issueTime;
  const token = await getJson<{ readonly creationTime: number }>(tx, tokenKey(row.tokenId));
  return token?.creationTime ?? 0;
}
