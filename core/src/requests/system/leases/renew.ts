/**
 * sys/leases/renew, and its old path sys/renew. `prepare` computes the new expiry, `callEngine` passes it to the secret's engine
 * outside any transaction, and `handle` stores it.
 */

import { sysLeasesRenew, sysLeasesRenewId, sysRenew, sysRenewId } from '@holdfast/api/endpoints/sys-leases';
import { reasonOf } from '../../../backends/accounts/failure.ts';
import { sameJson } from '../../../base/json.ts';
import { DURATION_MS_MAX } from '../../../base/limits.ts';
import { relativeTo } from '../../../base/namespace.ts';
import { badRequest, Refusal } from '../../../base/refusal.ts';
import { secondsLeft } from '../../../base/time.ts';
import { isRetained, mountOfLease, putSecretLease } from '../../../model/leases/lease.ts';
import { storedLease } from '../../../model/leases/lookup.ts';
import {
  intendRenewal,
  type RenewedLease,
  renewedLease,
  renewLease,
  type SecretRenewal,
} from '../../../model/leases/renew.ts';
import type { LeaseExtension } from '../../../model/logical/backend.ts';
import type { ExternalContext } from '../../../model/logical/external-call.ts';
import type { Response } from '../../../model/logical/request.ts';
import { engineNamed } from '../../../model/mounts/catalog.ts';
import { CLOSED_LEASE, UNCONVERTED } from '../../../model/mounts/closed.ts';
import { markUnassumable } from '../../../model/tokens/assumed-renewal.ts';
import { externalRunnerForLease } from '../../kernel/bulkheads/lease-runner.ts';
import { type SystemContext, systemRoutes, tokenDeps, withSystemExternalCall } from '../../kernel/core.ts';
import { effectiveTtls } from '../../kernel/matrix/pass.ts';
import { type LeaseCall, leaseIdOf } from './lookup.ts';

type Call = SystemContext & LeaseCall & { readonly fields: { readonly increment: number } };

/**
 * The renewal that the engine was notified of, or the extension that it decided itself. Neither is set if the engine has no
 * renewal hook.
 */
type Outcome = { readonly told?: RenewedLease; readonly extension?: LeaseExtension };

const KEPT_STATUSES: readonly number[] = [400, 412, 429, 503];

async function renewalOf(call: Call): Promise<SecretRenewal> {
  const { tx, core, fields } = call;
  const lease = await storedLease(tx, await leaseIdOf(call));
  const mount = (lease && (await mountOfLease(tx, lease))) || call.mount;
  if (await isRetained(tx, lease))
    throw badRequest('lease is not renewable: its mount or namespace is absent from this cluster');
  if (lease && (lease.mountType === UNCONVERTED || mount.closed))
    throw badRequest(`lease is not renewable: ${CLOSED_LEASE}`);
  const ttls = effectiveTtls(core, mount);
  const times = engineNamed(core.backends, mount.type)?.secrets?.times;
  return {
    ...(lease && (await times?.(lease.internal, await core.mounts.at(lease).view(tx)))),
    incrementMs: Math.min(Math.max(0, fields.increment), DURATION_MS_MAX),
    limits: { defaultTtlMs: ttls.defaultLeaseTtlMs, maxTtlMs: ttls.maxLeaseTtlMs },
  };
}

/** Computes the renewal as it would be now, as input for the secret's engine. */
async function prepare(call: Call) {
  const { core } = call;
  const renewal = await renewalOf(call);
  const renewed = await renewedLease(call.tx, tokenDeps(core), await leaseIdOf(call), renewal);
  return { core, renewed, incrementMs: renewal.incrementMs };
}

async function callEngine(
  { core, renewed, incrementMs }: Awaited<ReturnType<typeof prepare>>,
  { writeAll }: ExternalContext,
): Promise<Outcome> {
  const { lease } = renewed;
  const { renew, extend } = engineNamed(core.backends, lease.mountType)?.secrets ?? {};
  if (renew === undefined && extend === undefined) return {};
  await writeAll((tx) => intendRenewal(tx, lease));
  const notifyEngine = async (external: ExternalContext): Promise<Outcome> => {
    if (extend !== undefined) return { extension: await extend(lease, incrementMs, external) };
    await renew?.(lease.internal, lease.expireTime, external);
    return { told: renewed };
  };
  // What an engine stores about the new expiry is part of the renewal.
  return (await externalRunnerForLease(core, lease))
    .reach(notifyEngine, { isCovered: true, sparesOriginal: true })
    .catch(notRenewed);
}

/**
 * Converts an engine's failure to a 400. Vault returns 400 for any failed renewal, and only then does Spring Vault fetch a new
 * secret. A request that was throttled, or reached a node that does not serve, keeps its status so that it can be retried.
 */
function notRenewed(error: unknown): never {
  if (!(error instanceof Refusal) || KEPT_STATUSES.includes(error.status)) throw error;
  throw badRequest(`failed to renew entry: ${reasonOf(error)}`);
}

async function handle(call: Call, { told: notifiedRenewal, extension }: Outcome): Promise<Response> {
  const { tx, core } = call;
  const id = await leaseIdOf(call);
  const renewal = { ...(await renewalOf(call)), ...extension };
  const { lease, ttlMs, warnings } = await renewLease(tx, tokenDeps(core), id, renewal, notifiedRenewal);
  const { maxTtlMs, renewable, internal } = extension ?? lease;
  const extended = { ...lease, maxTtlMs, renewable, internal };
  if (extension !== undefined && !sameJson(extended, lease)) {
    putSecretLease(tx, extended, lease);
    markUnassumable(tx);
  }
  return {
    data: extension?.data ?? null,
    leaseId: relativeTo(tx.namespace, id),
    renewable,
    leaseDurationSeconds: Math.max(1, secondsLeft(ttlMs)),
    warnings: [...(extension?.warnings ?? []), ...warnings],
  };
}

export const renewRoutes = systemRoutes([sysLeasesRenew, sysLeasesRenewId, sysRenew, sysRenewId], {
  update: withSystemExternalCall({ prepare, call: callEngine, handle }),
});
