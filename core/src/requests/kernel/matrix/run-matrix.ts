/** Runs a pass through its row of the matrix, column by column. Only this file changes the phase of a pass. */

import { NotActive, Refusal } from '../../../base/refusal.ts';
import { OverShare } from '../../../base/shares.ts';
import { EntityNeeded, IdentityWrite } from '../../../model/identity/change.ts';
import { ReachFirst } from '../../../model/logical/reach.ts';
import { isRead } from '../../../model/logical/request.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import { type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import { STALE_STORE } from '../../../storage/ledger/member/view.ts';
import { awaitTurn, countOverShare, HELD } from '../bulkheads/request-shares.ts';
import { clusterState } from '../core.ts';
import { trackedWorld } from '../durability/await-keys.ts';
import { awaitSecondaries, beforeCommit, coveredWorld } from '../durability/await-secondaries.ts';
import { refuseStale } from '../forwarding/freshness.ts';
import { placementOf } from '../forwarding/placement.ts';
import { changeIdentity, forward } from '../forwarding/to-primary.ts';
import { releaseLeases } from '../quotas/lease-steps.ts';
import { admit, routingFacts } from '../routing/admission.ts';
import type { StepAside } from '../routing/gate.ts';
import { confirmMount } from '../routing/locate-target.ts';
import { FAILURE_STEPS } from './failure-steps.ts';
import { kindOf, MATRIX, type Row, type Step } from './matrix.ts';
import { enter, hasEffect, type Pass, restart } from './pass.ts';
import { inItsTurn } from './serial.ts';
import { handlerOf, keepIntent, STEPS } from './steps.ts';

export async function runMatrix(pass: Pass, stepAside: StepAside): Promise<void> {
  const { core, request, target } = pass;
  // The token may have been revoked since.
  if (pass.state === 'standby' && rowOf(pass) !== MATRIX.bare && core.barrier.ledger.member?.isStale())
    throw new Refusal(503, STALE_STORE);
  try {
    if (core.replication.performance.mode() === 'secondary' && request.forwarded === undefined) {
      pass.placement = placementOf(target, request.operation);
      refuseStale(pass);
      if (!(await answeredHere(pass, stepAside)))
        await withIdentity(pass, runForward(pass, stepAside), stepAside);
    } else {
      await runHandler(pass, rowOf(pass), stepAside);
    }
  } finally {
    releaseLeases(pass);
  }
  const row = rowOf(pass);
  // A read that contacted nobody and stored nothing has had no effect.
  if (pass.phase === 'no-effect' && (!isRead(pass.request) || row.after.includes('handle')))
    pass.phase = 'handled';
  await runSteps(pass, row.after);
}

/** Runs the `failed` column, and returns the refusal to answer with. */
export async function runFailed(pass: Pass, first: Refusal): Promise<Refusal> {
  pass.tx = undefined;
  // `auditFailed` records a failure of this write.
  await pass.requestLine?.catch(() => undefined);
  if (first instanceof OverShare) countOverShare(pass, first);
  let refusal = first;
  for (const step of rowOf(pass).failed) refusal = await FAILURE_STEPS[step](pass, refusal);
  return refusal;
}

/** The columns up to `inside`, with the handler on this cluster. */
async function runHandler(pass: Pass, row: Row, stepAside: StepAside): Promise<void> {
  if (row.before.includes('handle')) pass.phase = 'handled';
  if (row.before.length > 0) await runSteps(pass, row.before);
  if (handlerOf(pass).ahead === undefined) {
    await runInside(pass, row.inside);
  } else if (!(await answeredAtOnce(pass, row.inside))) {
    await reachOutside(pass, row.ahead, stepAside);
    await runInside(pass, row.inside);
  }
}

/** On a performance secondary: if `running` needs an identity change, the primary makes it, and `inside` runs once more. */
async function withIdentity(
  pass: Pass,
  running: Promise<void>,
  stepAside: StepAside,
  isFirst = true,
): Promise<void> {
  try {
    await running;
  } catch (failure) {
    if (!(failure instanceof IdentityWrite)) throw failure;
    await changeIdentity(pass, failure, stepAside);
    const again = runInside(pass, rowOf(pass).inside);
    // The external groups of a first login at a local mount are a second change.
    await (isFirst && failure instanceof EntityNeeded ? withIdentity(pass, again, stepAside, false) : again);
  }
}

/** False when the request is for the primary, and has had no effect here. */
async function answeredHere(pass: Pass, stepAside: StepAside): Promise<boolean> {
  if (pass.placement === 'forward' && pass.target.route.subject === undefined) return false;
  try {
    await withIdentity(pass, runHandler(pass, rowOf(pass), stepAside), stepAside);
    return true;
  } catch (failure) {
    const mayGo = pass.placement === 'forward' || pass.placement === 'serve';
    const onlyLooked = handlerOf(pass).ahead?.onlyLooks && pass.intent === undefined && !pass.intended;
    if (failure instanceof SharedWrite && mayGo && (!hasEffect(pass) || onlyLooked)) return false;
    throw failure;
  }
}

/** The use of the token is committed before the call, so that concurrent requests cannot exceed its uses. */
async function runForward(pass: Pass, stepAside: StepAside): Promise<void> {
  // Only the active node has the link.
  if (pass.core.nodeState() === 'standby') throw new NotActive();
  pass.forwarding = { kind: 'begun' };
  const row = rowOf(pass);
  await pass.core.store.transact(transactionOf(pass, row.ahead), (writes) => beforeCommit(pass, writes));
  pass.tx = undefined;
  await pass.requestLine;
  pass.phase = 'handled';
  await forward(pass, stepAside);
  await runInside(pass, row.inside);
}

function rowOf({ core, request, target, state, forwarding }: Pass): Row {
  const { declaration } = target;
  const kind = target.kind ?? kindOf(declaration, state === 'standby' ? clusterState(core) : state);
  if (request.forwarded !== undefined) return MATRIX[kind === 'open' ? 'forwarded-open' : 'forwarded-token'];
  if (forwarding !== undefined) return MATRIX[kind === 'open' ? 'forward-open' : 'forward-token'];
  return MATRIX[state === 'standby' && (kind === 'token' || kind === 'control') ? 'standby' : kind];
}

export async function runSteps(pass: Pass, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    const running = STEPS[step](pass);
    if (running !== undefined) await running;
  }
}

function transactionOf(pass: Pass, steps: readonly Step[]): (tx: Tx) => Promise<void> {
  return async (tx) => {
    if (pass.forwarding?.kind === 'answered') {
      // The caller was authorized before the call. The request itself may have ended its token, or its policy.
      enter(pass, tx);
      // A token of a disabled mount would never be revoked.
      if (pass.forwarding.response.grant !== undefined) await confirmMount(pass, tx);
    } else {
      await restart(pass, tx);
      await confirmMount(pass, tx);
    }
    await runSteps(pass, steps);
  };
}

/** Runs the `ahead` column, then the handler's call to the outside. The node may have another role afterwards. */
async function reachOutside(pass: Pass, steps: readonly Step[], stepAside: StepAside): Promise<void> {
  const { core, request, target } = pass;
  const { ahead } = handlerOf(pass);
  if (ahead === undefined || steps.length === 0) return;
  const work = transactionOf(pass, steps);
  try {
    await (ahead.makes === undefined
      ? core.store.read((tx) => work(withoutWrites(tx)))
      : core.store.transact(work, (writes) => beforeCommit(pass, writes)));
  } catch (failure) {
    if (failure !== HELD) throw failure;
    await stepAside(() => awaitTurn(pass));
    admit(core, { path: request.path, declaration: target.declaration }, routingFacts(core));
    return reachOutside(pass, steps, stepAside);
  }
  pass.tx = undefined;
  pass.phase = 'reaching';
  // The secondaries have the lease before the secret exists, so a failover cannot lose track of it.
  if (pass.admitted) await awaitSecondaries(pass);
  const call = stepAside(() =>
    core.mounts.of(target.mount).reach(
      (world) => {
        keepIntent(pass, world);
        return ahead.reach(pass.question, coveredWorld(pass, trackedWorld(pass, world)));
      },
      { onlyLooks: ahead.onlyLooks, requestMsMax: request.listener.requestMsMax },
    ),
  );
  pass.finding = await (pass.attempt?.watch(call) ?? call);
  pass.phase = 'reached';
  admit(core, { path: request.path, declaration: target.declaration }, routingFacts(core));
}

async function runInside(pass: Pass, steps: readonly Step[]): Promise<void> {
  if (steps.length === 0) return;
  let commits = false;
  await inItsTurn(pass, handlerOf(pass), () =>
    pass.core.store.transact(transactionOf(pass, steps), (writes) => {
      commits = true;
      if (pass.phase === 'no-effect') pass.phase = 'committing';
      return beforeCommit(pass, writes);
    }),
  );
  if (commits) pass.phase = 'committed';
  pass.tx = undefined;
}

/** Tries a handler that seldom needs the outside in one transaction. False when it does need it. */
async function answeredAtOnce(pass: Pass, steps: readonly Step[]): Promise<boolean> {
  if (!handlerOf(pass).ahead?.isSeldom) return false;
  try {
    await runInside(pass, steps);
    return true;
  } catch (failure) {
    if (failure instanceof ReachFirst) return false;
    throw failure;
  }
}
