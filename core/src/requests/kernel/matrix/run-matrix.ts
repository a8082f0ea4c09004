/**
 * Runs one request (`Pass`) through the steps that `matrix.ts` lists for its kind (a row). The columns are the stages: `before` a
 * transaction, `probe` and `ahead` in preparation of an external call, `inside` the transaction, `after` the commit, and
 * `failed`. Only this file changes the phase of a pass, which says how far its effects have got. A delegate is the interface to a
 * mount's external plugin. `stepAside` runs long work without blocking a seal or role change, and `readmit` checks afterwards
 * that this node may still serve.
 */

import { type Access, accessIn } from '@holdfast/api';
import { assert } from '../../../base/assert.ts';
import { notActive, Refusal } from '../../../base/refusal.ts';
import { OverShare } from '../../../base/shares.ts';
import { EntityNeeded, IdentityWrite } from '../../../model/identity/change.ts';
import type { Delegate } from '../../../model/logical/delegate.ts';
import { ExternalCallNeeded, type ExternalContext } from '../../../model/logical/external-call.ts';
import { isRead } from '../../../model/logical/request.ts';
import { type Tx, withoutWrites } from '../../../storage/barrier/store.ts';
import { STALE_STORE } from '../../../storage/ledger/member/view.ts';
import { chargeReads, chargeResponse } from '../bulkheads/request-charge.ts';
import { awaitTurn, countOverShare, HELD } from '../bulkheads/request-shares.ts';
import { clusterState } from '../core.ts';
import { trackedExternalContext } from '../durability/await-keys.ts';
import {
  admitWrites,
  awaitSecondaries,
  beforeCommit,
  coveredExternalContext,
  isCovered,
} from '../durability/await-secondaries.ts';
import { refuseStale } from '../forwarding/freshness.ts';
import { changeIdentity, forward } from '../forwarding/to-primary.ts';
import { releaseLeases } from '../quotas/lease-steps.ts';
import { readmit } from '../routing/admission.ts';
import type { StepAside } from '../routing/gate.ts';
import { confirmMount, loadSystemConfig } from '../routing/locate-target.ts';
import { reroute } from '../routing/reroute.ts';
import { FAILURE_STEPS } from './failure-steps.ts';
import { locksOut } from './lockout.ts';
import { type Kind, MATRIX, type Row } from './matrix.ts';
import { delegatedTarget, enterTransaction, type Pass, restartTransaction } from './pass.ts';
import { runSerialized } from './serial.ts';
import { handlerOf, keepIntent, STEPS, type Step } from './steps.ts';

export async function runMatrix(pass: Pass, stepAside: StepAside): Promise<void> {
  const isAboutStandby = pass.state === 'standby' && pass.standby === undefined;
  // This standby node's data is out of date, so the token may have been revoked since.
  if (isAboutStandby && kindOf(pass, accessOf(pass)) !== 'bare' && pass.core.barrier.ledger.member?.isStale())
    throw new Refusal(503, STALE_STORE);
  const loading = loadSystemConfig(pass);
  if (loading !== undefined) await loading;
  const { delegate, route } = pass.target;
  if (route === delegate?.unresolved) await resolveRoute(pass, delegate, stepAside);
  try {
    await (pass.placement === undefined ? runHandler(pass, stepAside) : runOnSecondary(pass, stepAside));
  } finally {
    releaseLeases(pass);
  }
  const row = rowOf(pass);
  // A read that contacted nobody and stored nothing has had no effect.
  if (pass.phase === 'no-effect' && (!isRead(pass.request) || row.after.includes('handle')))
    pass.phase = 'handled';
  await runSteps(pass, row.after);
}

/** Runs the `failed` column, and returns the refusal to send. */
export async function runFailed(pass: Pass, first: Refusal): Promise<Refusal> {
  pass.tx = undefined;
  if (first instanceof OverShare) countOverShare(pass, first);
  let refusal = first;
  for (const step of rowOf(pass).failed) refusal = await FAILURE_STEPS[step](pass, refusal);
  return refusal;
}

/** Runs the columns up to `inside`, with the handler on this cluster. */
async function runHandler(pass: Pass, stepAside: StepAside): Promise<void> {
  const row = rowOf(pass);
  if (row.before.includes('handle')) pass.phase = 'handled';
  if (row.before.length > 0) await runSteps(pass, row.before);
  if (handlerOf(pass).externalSteps === undefined) {
    await runInside(pass, row.inside);
  } else if (pass.target.delegate !== undefined) {
    await runDelegated(pass, pass.target.delegate, row, stepAside);
  } else if (!(await tryWithoutExternalCall(pass, row.inside))) {
    await runExternalCall(pass, row.ahead, stepAside);
    await runInside(pass, row.inside);
  }
}

/** As `runHandler`, on a performance secondary, where the handler may have to run on the primary. */
async function runOnSecondary(pass: Pass, stepAside: StepAside): Promise<void> {
  refuseStale(pass);
  try {
    if (pass.routing.kind === 'serve')
      return await withIdentity(pass, runHandler(pass, stepAside), stepAside);
  } catch (failure) {
    if (reroute(pass, failure).kind !== 'performance-primary') throw failure;
  }
  await withIdentity(pass, runForward(pass, stepAside), stepAside);
}

/** If `running` needs an identity change, the primary makes it, and `inside` runs once more. */
async function withIdentity(
  pass: Pass,
  running: Promise<void>,
  stepAside: StepAside,
  isFirst = true,
): Promise<void> {
  try {
    await running;
  } catch (failure) {
    if (!(failure instanceof IdentityWrite) || reroute(pass, failure).kind !== 'serve') throw failure;
    await changeIdentity(pass, failure, stepAside);
    const again = runInside(pass, rowOf(pass).inside);
    // A first login at a local mount needs two changes: its entity, and then its external groups.
    await (isFirst && failure instanceof EntityNeeded ? withIdentity(pass, again, stepAside, false) : again);
  }
}

/**
 * Forwards the request to the performance primary. The token use is committed before the call, so that concurrent requests cannot
 * exceed the token's uses.
 */
async function runForward(pass: Pass, stepAside: StepAside): Promise<void> {
  assert(!pass.isOnWorker, 'only the main thread calls the performance primary');
  pass.forwarding = { kind: 'begun' };
  const row = rowOf(pass);
  await pass.store.transact(transactionOf(pass, row.ahead), (writes) => beforeCommit(pass, writes));
  pass.tx = undefined;
  if (pass.target.delegate && row.ahead.includes('spendUse')) pass.settledCaller = pass.caller;
  await pass.requestLine;
  pass.phase = 'handled';
  await forward(pass, stepAside);
  await runInside(pass, row.inside);
}

function rowOf(pass: Pass): Row {
  const access = accessOf(pass);
  // An unauthenticated endpoint that runs outside a transaction gets the `token` steps, so that a secondary cannot forward it
  // past authorization.
  const isOpen =
    access === 'login' || (access === 'unauthenticated' && !pass.target.declaration.outsideTransaction);
  return MATRIX[kindOf(pass, access)][isOpen ? 'open' : 'token'];
}

function accessOf({ core, state, standby, target: { kind, declaration } }: Pass): Access {
  if (kind === 'open') return 'unauthenticated';
  if (standby !== undefined) return declaration.access;
  return accessIn(declaration, state === 'standby' ? clusterState(core) : state);
}

function kindOf({ request, target, state, standby, forwarding }: Pass, access: Access): Kind {
  if (standby !== undefined) return 'standby-read';
  if (request.forwarded !== undefined) return 'forwarded';
  if (forwarding !== undefined) return 'forward';
  if (target.kind === 'help') return 'help';
  const { outsideTransaction } = target.declaration;
  switch (access) {
    case 'dr-operation':
      return 'dr-operation';
    case 'login':
      return 'ordinary';
    case 'unauthenticated':
      return outsideTransaction ? 'bare' : 'ordinary';
    case 'token':
    case 'sudo':
      if (state === 'standby') return 'standby-control';
      return outsideTransaction ? 'control' : 'ordinary';
  }
}

async function runSteps(pass: Pass, steps: readonly Step[]): Promise<void> {
  for (const step of steps) {
    const running = STEPS[step](pass);
    if (running !== undefined) await running;
  }
}

function transactionOf(pass: Pass, steps: readonly Step[]): (tx: Tx) => Promise<void> {
  return async (tx) => {
    chargeReads(pass, tx);
    if (pass.forwarding?.kind === 'answered') {
      // The caller was authorized before the call. The request itself may have ended its token, or its policy.
      enterTransaction(pass, tx);
      // A token or lease of a disabled mount would never be revoked.
      if (pass.forwarding.response.grant ?? pass.forwarding.response.lease) await confirmMount(pass, tx);
    } else {
      await restartTransaction(pass, tx);
      await confirmMount(pass, tx);
    }
    await runSteps(pass, steps);
    chargeResponse(pass);
  };
}

/** Runs the `ahead` column, then the handler's external call. The node may have another role afterwards. */
async function runExternalCall(pass: Pass, steps: readonly Step[], stepAside: StepAside): Promise<void> {
  const { core, request, target, standby, store } = pass;
  const { externalSteps } = handlerOf(pass);
  if (externalSteps === undefined || steps.length === 0) return;
  // A standby node does long work only where the declaration says that it calls no external system.
  if (standby !== undefined && target.declaration.onStandbyNode !== 'serve') notActive();
  const work = transactionOf(pass, steps);
  try {
    await (externalSteps.leaseData === undefined && standby === undefined
      ? store.read((tx) => work(withoutWrites(tx)))
      : store.transact(work, (writes) => beforeCommit(pass, writes)));
  } catch (failure) {
    if (failure !== HELD) throw failure;
    await stepAside(() => awaitTurn(pass));
    readmit(pass);
    return runExternalCall(pass, steps, stepAside);
  }
  pass.tx = undefined;
  pass.phase = 'reaching';
  // The secondaries have the lease before the secret exists, so a failover cannot lose track of it.
  if (pass.admitted) await awaitSecondaries(pass);
  const call = stepAside(() =>
    core.mounts.of(target.mount).runExternal(
      (external) => {
        keepIntent(pass, external);
        return externalSteps.call(pass.callInput, externalContextOf(pass, external));
      },
      {
        isReadOnly: externalSteps.isReadOnly,
        sparesOriginal: externalSteps.leaseData !== undefined,
        isCovered: isCovered(pass),
        requestMsMax: request.listener.requestMsMax,
      },
    ),
  );
  pass.callResult = await (pass.attempt?.watch(call) ?? call);
  pass.phase = 'reached';
  readmit(pass);
}

/** Asks the plugin for the route. Nothing is authorized until the plugin has said who may call the path. */
async function resolveRoute(pass: Pass, delegate: Delegate, stepAside: StepAside): Promise<void> {
  const { request, target } = pass;
  const route = await callDelegate(pass, stepAside, (external) =>
    delegate.resolve(external, target.mount, request),
  );
  pass.target = delegatedTarget(request.operation, target.mount, delegate, route);
  readmit(pass);
}

/**
 * Runs the columns `probe`, `ahead` and `inside` at a plugin's mount. Whatever can refuse the caller comes before the plugin
 * acts.
 */
async function runDelegated(pass: Pass, delegate: Delegate, row: Row, stepAside: StepAside): Promise<void> {
  const { request, store } = pass;
  const { externalSteps } = handlerOf(pass);
  assert(externalSteps !== undefined && row.probe.length > 0, 'the active node calls a delegate');
  const wantsUser = locksOut(pass);
  if (request.operation === 'update' || wantsUser) {
    await store.read((tx) => transactionOf(pass, row.probe)(withoutWrites(tx)));
    pass.probe = await callDelegate(pass, stepAside, (external) =>
      delegate.probe(external, pass.callInput, wantsUser),
    );
    readmit(pass);
  }
  await store.transact(transactionOf(pass, row.ahead), (writes) => beforeCommit(pass, writes));
  if (row.ahead.includes('spendAhead')) pass.settledCaller = pass.caller;
  pass.phase = 'reaching';
  if (pass.admitted) await awaitSecondaries(pass);
  if (!isRead(request)) await admitWrites(pass);
  const call = callDelegate(pass, stepAside, async (external) => {
    // Save the result immediately, so that no later failure loses track of a secret.
    pass.callResult = await externalSteps.call(pass.callInput, external);
  });
  await (pass.attempt?.watch(call) ?? call);
  pass.phase = 'reached';
  readmit(pass);
  pass.intended = delegate.mayHaveWritten(pass.callResult);
  pass.hasWritten ||= pass.intended;
  if (pass.intended) await admitWrites(pass);
  await runInside(pass, row.inside);
}

function callDelegate<T>(
  pass: Pass,
  stepAside: StepAside,
  work: (external: ExternalContext) => Promise<T>,
): Promise<T> {
  const { core, target, request } = pass;
  pass.tx = undefined;
  // No write lease is required here, because the plugin supervisor checks it.
  const options = { isReadOnly: true, requestMsMax: request.listener.requestMsMax };
  return stepAside(() => core.mounts.of(target.mount).runExternal(work, options));
}

function externalContextOf(pass: Pass, external: ExternalContext): ExternalContext {
  const tracked = trackedExternalContext(pass, external);
  return pass.standby
    ? { ...tracked, write: notActive, writeAll: notActive }
    : coveredExternalContext(pass, tracked);
}

async function runInside(pass: Pass, steps: readonly Step[]): Promise<void> {
  if (steps.length === 0) return;
  let commits = false;
  await runSerialized(pass, handlerOf(pass), () =>
    pass.store.transact(transactionOf(pass, steps), (writes) => {
      commits = true;
      if (pass.phase === 'no-effect') pass.phase = 'committing';
      return beforeCommit(pass, writes);
    }),
  );
  if (commits) pass.phase = 'committed';
  pass.tx = undefined;
}

/**
 * Tries to serve the request in one transaction, for a handler that seldom needs its external call. Returns false if it does need
 * it.
 */
async function tryWithoutExternalCall(pass: Pass, steps: readonly Step[]): Promise<boolean> {
  if (!handlerOf(pass).externalSteps?.hasLocalPath) return false;
  try {
    await runInside(pass, steps);
    return true;
  } catch (failure) {
    if (failure instanceof ExternalCallNeeded) return false;
    throw failure;
  }
}
