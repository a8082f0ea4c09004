/**
 * Issues, renews and revokes the leases of a plugin's secrets. The data that revokes a secret arrives only with the secret, so
 * the lease cannot be stored before the call.
 */

import type { Signal } from '../../base/env.ts';
import type { PluginLease, PluginResponse, PluginSecret } from '../../base/plugins.ts';
import { badRequest } from '../../base/refusal.ts';
import { orAborted } from '../../base/scope.ts';
import { seconds } from '../../base/time.ts';
import { registerOrphanLease } from '../../model/leases/register.ts';
import { loggedCause } from '../../model/leases/revoke.ts';
import type { Backend } from '../../model/logical/backend.ts';
import type { Context } from '../../model/logical/context.ts';
import type { MountInstance } from '../../model/logical/instance.ts';
import type { Json, Response } from '../../model/logical/request.ts';
import { type MountEntry, mountRequestPath, pathInNamespace } from '../../model/mounts/mount.ts';
import { calculateTtl } from '../../model/tokens/ttl.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import { responseIn } from './errors.ts';
import { currentMount } from './host.ts';
import { handleLease, revokesOnPrimary } from './secondary.ts';
import { hostingOf, inSession, mountFields } from './session.ts';
import { boundedMs, secretIn, storedSecret } from './stored.ts';

/** The lease callbacks of a plugin's mount: `revoke` revokes a secret, and `extend` renews it. */
export const secrets: NonNullable<Backend['secrets']> = {
  async revoke(internal, { instance, signal }, { id, issueTime }) {
    // The AWS plugin treats a missing user as revoked unless the lease is recent.
    await sendSecret(instance, signal, 'revoke', internal, { issuedAt: issueTime }, id);
  },
  async extend({ internal, issueTime }, incrementMs, { instance, signal }) {
    const {
      secret,
      data,
      warnings = [],
    } = (await sendSecret(instance, signal, 'renew', internal, { incrementMs, issuedAt: issueTime })) ?? {};
    if (secret === undefined) throw badRequest('lease is not renewable');
    const before = secretIn(internal, '');
    // Without its internal data the secret could never be revoked.
    const kept = hasInternalData(secret) ? secret : { ...secret, internal: before.secret?.internal };
    return {
      ttlMs: boundedMs(secret.lease?.ttlMs),
      maxTtlMs: boundedMs(secret.lease?.maxTtlMs),
      renewable: secret.lease?.renewable === true,
      internal: { ...storedSecret(before.path, kept, data ?? before.data), forwarded: internal['forwarded'] },
      data,
      warnings,
    };
  },
};

/** Whether a secret needs a lease. One with nothing to revoke or renew only tells clients when to read again, as in KV version 1. */
export function needsLease(secret: PluginSecret | undefined): secret is PluginSecret {
  return secret !== undefined && (hasInternalData(secret) || secret.lease?.renewable === true);
}

/** Returns the lease fields of the response for a plugin's secret, with the TTL capped by the mount's limits. */
export function leaseOf(context: Context, secret: PluginSecret, data: Json | undefined): Response {
  const { env, request, defaultLeaseTtlMs, maxLeaseTtlMs } = context;
  const { lease } = secret;
  const [backendTtlMs, maxTtlMs] = [boundedMs(lease?.ttlMs), boundedMs(lease?.maxTtlMs)];
  if (!needsLease(secret)) return { leaseDurationSeconds: seconds(backendTtlMs || defaultLeaseTtlMs) };
  const now = env.clock.now();
  const { ttlMs, warnings } = calculateTtl(
    { defaultTtlMs: defaultLeaseTtlMs, maxTtlMs: maxLeaseTtlMs },
    {
      incrementMs: 0,
      backendTtlMs,
      backendMaxTtlMs: maxTtlMs,
      explicitMaxTtlMs: 0,
      periodMs: 0,
      startTime: now,
    },
    now,
  );
  const internal = {
    ...storedSecret(request.path, { ...secret, lease: { ...lease, ttlMs } }, data),
    ...(request.forwarded && { forwarded: true }),
  };
  return { lease: { ttlMs, maxTtlMs, renewable: lease?.renewable === true, internal }, warnings };
}

/**
 * Revokes a secret that was issued, but will reach no client. If that fails, it stores an expired lease, so that the expiry job
 * retries. `below` is the request path within the mount. Never rejects.
 */
export async function abandon(
  instance: MountInstance,
  mount: MountEntry,
  below: string,
  { secret, data }: PluginResponse = {},
): Promise<void> {
  if (needsLease(secret))
    await abandonStored(instance, mount, below, storedSecret(pathInNamespace(mount) + below, secret, data));
}

/** Like `abandon`, for a secret that is already in the form in which a lease stores it. */
export async function abandonStored(
  instance: MountInstance,
  mount: MountEntry,
  below: string,
  internal: Json,
): Promise<void> {
  if (instance.hosting === undefined) return;
  const { env, store } = instance.hosting;
  try {
    await instance
      .runExternal(({ signal }) =>
        sendSecret(instance, signal, 'revoke', internal, { issuedAt: env.clock.now() }),
      )
      .catch((failure: unknown) => {
        if (mount.table === 'auth') throw failure;
        return store.transact(async (tx) => {
          const { mount: now } = await currentMount(tx, instance);
          const origin = { mountPath: mountRequestPath(now), mountType: now.type, storage: instance.prefix };
          const spec = { ...origin, path: pathInNamespace(now) + below, internal };
          registerOrphanLease(inNamespace(tx, now.namespace), env, spec, env.clock.now());
        });
      });
  } catch (failure) {
    const fields = { path: mountRequestPath(mount) + below, reason: loggedCause(failure) };
    env.log
      .named('plugins')
      .write('error', 'a secret has no lease and could not be revoked; revoke it manually', fields);
  }
}

function hasInternalData({ internal = {} }: PluginSecret): boolean {
  return Object.keys(internal).length > 0;
}

async function sendSecret(
  instance: MountInstance,
  signal: Signal,
  operation: 'renew' | 'revoke',
  internal: Json,
  times: PluginLease,
  leaseId?: string,
): Promise<PluginResponse | undefined> {
  const isOfPrimary = internal['forwarded'] === true;
  const requestAt = (mount: MountEntry) => {
    const stored = secretIn(internal, pathInNamespace(mount));
    const secret = { ...stored.secret, leaseId, lease: { ...stored.secret?.lease, ...times } };
    return { operation, ...mountFields(mount), ...stored, secret };
  };
  if (operation === 'revoke' && (await revokesOnPrimary(instance, isOfPrimary))) {
    const { mount } = await instance.store.read((tx) => currentMount(tx, instance));
    return responseIn(await orAborted(hostingOf(instance).callPrimary(instance, requestAt(mount)), signal));
  }
  return inSession(instance, signal, async ({ backend }, mount) =>
    responseIn(await handleLease(instance, backend, requestAt(mount), signal, isOfPrimary)),
  );
}
