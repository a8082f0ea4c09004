/** Creates leases for the secrets that secrets engines issue. */

import { withoutTrailingSlashes } from '@holdfast/api/text';
import { assert } from '../../base/assert.ts';
import type { Env } from '../../base/env.ts';
import { base62 } from '../../base/ids.ts';
import { DURATION_MS_MAX } from '../../base/limits.ts';
import { namespacePath, withNamespaceSuffix } from '../../base/namespace.ts';
import { badRequest, Refusal } from '../../base/refusal.ts';
import { getJson } from '../../storage/barrier/json-entry.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { Json } from '../logical/request.ts';
import type { TokenDeps } from '../tokens/deps.ts';
import { leaseKey } from '../tokens/keys.ts';
import type { TokenEntry } from '../tokens/token.ts';
import { RANDOM_LENGTH } from '../tokens/token-text.ts';
import { type LeaseRow, putSecretLease, type SecretLease } from './lease.ts';

export type LeaseSpec = {
  /** Request path in the namespace of the transaction, `database/creds/app`. */
  readonly path: string;
  readonly mountPath: string;
  readonly mountType: string;
  /** Prefix of the mount's storage. */
  readonly storage: string;
  /** The token that requested the secret. The lease is revoked with it. */
  readonly token: TokenEntry;
  /** Already capped by `calculateTtl`. */
  readonly ttlMs: number;
  readonly maxTtlMs: number;
  readonly renewable: boolean;
  readonly internal: Json;
  /** Set for a secret that its engine is about to create in an external service. `confirmLease` must follow, or it is revoked. */
  readonly unconfirmed?: true;
};

function namesOf(
  { namespace }: Tx,
  env: Env,
  inNamespace: string,
): Pick<SecretLease, 'id' | 'path' | 'namespace'> {
  const path = namespacePath(namespace) + inNamespace;
  const id = `${withoutTrailingSlashes(path)}/${base62(env.entropy, RANDOM_LENGTH)}`;
  return { id: withNamespaceSuffix(id, namespace), path, ...(namespace && { namespace }) };
}

/** Writes the lease in the transaction of the request that created the secret, and returns it with its id. */
export async function registerLease(tx: Tx, deps: TokenDeps, spec: LeaseSpec): Promise<SecretLease> {
  assert(spec.ttlMs > 0 && spec.ttlMs <= DURATION_MS_MAX, 'lease TTL out of range');
  if (spec.path.split('/').includes('..')) throw badRequest('path cannot contain parent references');
  const now = deps.env.clock.now();
  const batch = spec.token.type === 'batch';
  const wanted = now + spec.ttlMs;
  const lease: SecretLease = {
    kind: 'secret',
    ...namesOf(tx, deps.env, spec.path),
    tokenId: batch ? spec.token.parent : spec.token.id,
    mountPath: spec.mountPath,
    mountType: spec.mountType,
    storage: spec.storage,
    issueTime: now,
    expireTime: Math.min(wanted, (batch ? spec.token.expireTime : undefined) ?? wanted),
    lastRenewal: undefined,
    ttlMs: spec.ttlMs,
    maxTtlMs: spec.maxTtlMs,
    renewable: spec.renewable,
    internal: spec.internal,
    ...(spec.unconfirmed && { unconfirmed: true as const }),
    ...(batch && spec.token.expireTime !== undefined && { tokenExpireTime: spec.token.expireTime }),
  };
  putSecretLease(tx, lease);
  return lease;
}

/**
 * Creates a lease for a secret that its engine found in an external service without one. No token holds it, and it is not
 * renewed.
 */
export function registerOrphanLease(
  tx: Tx,
  env: Env,
  spec: Pick<LeaseSpec, 'path' | 'mountPath' | 'mountType' | 'storage' | 'internal'>,
  expireTime: number,
): SecretLease {
  const now = env.clock.now();
  const ttlMs = Math.max(0, expireTime - now);
  const lease: SecretLease = {
    ...spec,
    kind: 'secret',
    ...namesOf(tx, env, spec.path),
    tokenId: '',
    issueTime: now,
    expireTime: now + ttlMs,
    lastRenewal: undefined,
    ttlMs,
    maxTtlMs: 0,
    renewable: false,
  };
  putSecretLease(tx, lease);
  return lease;
}

/**
 * Confirms a lease that was registered before its secret was created, with the times from the engine. Refusal 503 if that took
 * too long, or if it was revoked meanwhile.
 */
export async function confirmLease(
  tx: Tx,
  deps: TokenDeps,
  { id }: SecretLease,
  times: Pick<LeaseSpec, 'ttlMs' | 'maxTtlMs' | 'renewable' | 'internal'>,
): Promise<SecretLease> {
  assert(times.ttlMs > 0 && times.ttlMs <= DURATION_MS_MAX, 'lease TTL out of range');
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  const now = deps.env.clock.now();
  if (row?.kind !== 'secret' || !row.unconfirmed || row.cancelled || row.expireTime <= now) {
    throw new Refusal(503, 'the secret was revoked or not created in time, and was rolled back; try again');
  }
  const { unconfirmed: _confirmed, ...lease } = row;
  const expireTime = Math.min(now + times.ttlMs, lease.tokenExpireTime ?? Number.POSITIVE_INFINITY);
  const confirmed: SecretLease = { ...lease, ...times, issueTime: now, expireTime };
  putSecretLease(tx, confirmed, row);
  return confirmed;
}

/** Restarts the TTL of a lease whose secret is still being created. One that has expired may be revoked already, and stays so. */
export async function extendUnconfirmed(tx: Tx, { id }: SecretLease, now: number): Promise<void> {
  const row = await getJson<LeaseRow>(tx, leaseKey(id));
  if (row?.kind !== 'secret' || !row.unconfirmed || row.expireTime <= now) return;
  const expireTime = Math.min(now + row.ttlMs, row.tokenExpireTime ?? Number.POSITIVE_INFINITY);
  putSecretLease(tx, { ...row, expireTime }, row);
}
