/**
 * The cleanup steps that run when a request has failed (the `failed` column in `matrix.ts`). Each takes the request's state
 * (`Pass`) and the error so far, and returns the error to send.
 */

import { namespacePath } from '../../../base/namespace.ts';
import { Refusal } from '../../../base/refusal.ts';
import { OverShare } from '../../../base/shares.ts';
import { dropLease, revokeUndelivered } from '../../../model/leases/revoke.ts';
import { NothingCreated } from '../../../model/logical/external-call.ts';
import { consumeUse } from '../../../model/tokens/use.ts';
import { UnconfirmedWrite } from '../../../replication/dr/safety/write-guard.ts';
import { confirmRead } from '../consistency/standby-read.ts';
import { tokenDeps } from '../core.ts';
import { refusalByExport } from '../durability/await-secondaries.ts';
import { refusalOf } from '../response/respond.ts';
import { countFailedLogin } from './lockout.ts';
import { auditRecord, hasEffect, type Pass } from './pass.ts';

export type FailureStep = keyof typeof FAILURE_STEPS;

export const FAILURE_STEPS = {
  countFailedLogin,
  undoIntent,
  abandonSecret,
  spendUse,
  confirmRead: (pass, refusal) => confirmRead(pass).then(() => refusal),
  auditRefusal,
} as const satisfies Record<string, (pass: Pass, refusal: Refusal) => Promise<Refusal>>;

/**
 * Cleans up the lease that was stored before a dynamic secret was created (the `intent`). If the external call succeeded, the
 * secret is revoked, because no client will get it. If it certainly created nothing, the lease is deleted. Otherwise, or if this
 * fails, the lease expires by itself.
 */
async function undoIntent({ core, intent, phase }: Pass, refusal: Refusal): Promise<Refusal> {
  if (intent === undefined) return refusal;
  if (phase === 'reached' || phase === 'committed') {
    await core.store
      .transact((tx) => revokeUndelivered(tx, tokenDeps(core), intent.id))
      .catch(() => undefined);
  } else if (refusal instanceof NothingCreated) {
    await core.store.transact((tx) => dropLease(tx, intent.id)).catch(() => undefined);
  }
  return refusal;
}

/**
 * Revokes a plugin's secret that no client will get. It has a lease only once the request is committed. The client does not wait
 * for the plugin.
 */
async function abandonSecret(pass: Pass, refusal: Refusal): Promise<Refusal> {
  const { core, target, request, forwarding, callResult, leaseId } = pass;
  const lease = forwarding?.kind === 'answered' ? forwarding.response.lease : undefined;
  if (target.delegate === undefined || (callResult ?? lease) === undefined) return refusal;
  if (pass.phase !== 'committed' || leaseId === '') {
    const instance = core.mounts.of(target.mount);
    if (lease === undefined) void target.delegate.abandon(instance, callResult);
    else void target.delegate.abandonIssued(instance, target.mount, request, lease.internal);
  } else {
    const id = namespacePath(request.namespace) + leaseId;
    await core.store.transact((tx) => revokeUndelivered(tx, tokenDeps(core), id)).catch(() => undefined);
  }
  return refusal;
}

/** Spends one token use for a refused request. A request that the write guard refused has already spent it, or may not write. */
async function spendUse(pass: Pass, refusal: Refusal): Promise<Refusal> {
  const { core, caller, forwarding } = pass;
  // A request that only lacked its share is meant to be repeated.
  if (pass.settledCaller !== undefined || (refusal instanceof OverShare && !hasEffect(pass))) return refusal;
  if (forwarding?.kind === 'sent' || forwarding?.kind === 'answered') return refusal;
  if (
    isAudited(pass) &&
    caller !== undefined &&
    caller.token.numUses > 0 &&
    !(refusal instanceof UnconfirmedWrite)
  ) {
    // The token use cannot be stored, so the caller must not learn the real result.
    const held = refusalByExport(pass);
    if (held !== undefined) return held;
    await core.store.transact((tx) => consumeUse(tx, tokenDeps(core), caller.token)).catch(() => undefined);
  }
  return refusal;
}

async function auditRefusal(pass: Pass, refusal: Refusal): Promise<Refusal> {
  if (!isAudited(pass) || pass.core.audit.isStopped) return refusal;
  if (pass.auditFailed) return new Refusal(500, 'internal error: no audit device logged the request');
  const { core } = pass;
  const record = { ...auditRecord(pass), errors: refusal.errors, status: refusal.status };
  try {
    await core.audit.refusal(record, pass.auditedRequest);
  } catch (failure) {
    return refusalOf(core, pass.request, failure);
  }
  return refusal;
}

/** Whether the refusal can be audited. A node that was sealed during the request's external call has no audit devices any more. */
function isAudited(pass: Pass): boolean {
  const isServed =
    pass.standby !== undefined || (pass.state === 'active' && pass.core.nodeState() === 'active');
  return isServed && !pass.target.declaration.unaudited;
}
