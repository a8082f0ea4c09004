/**
 * A request on a performance standby: catch up, run it in a transaction that cannot write, audit, answer.
 *
 * Invariant: until its first audit line a request has had no effect here, and whatever is in doubt up to then sends it to the
 * active node whole. From that line on it is answered here.
 */

import { NotActive, Refusal } from '../../../base/refusal.ts';
import { ReachFirst } from '../../../model/logical/reach.ts';
import { isRead, type Request } from '../../../model/logical/request.ts';
import { backendOf, findMount } from '../../../model/mounts/table.ts';
import { loadProgress } from '../../../replication/performance/rows.ts';
import { inNamespace } from '../../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';
import type { HttpAnswer } from '../answer.ts';
import { releaseShares, takeSlot } from '../bulkheads/request-shares.ts';
import { lacksRequiredState, wantsActiveNode } from '../consistency/headers.ts';
import { lacksLateWrite } from '../consistency/late-write.ts';
import type { ReadSource } from '../consistency/standby-read.ts';
import { StandbyTx } from '../consistency/standby-store.ts';
import type { Core } from '../core.ts';
import { trackedWorld } from '../durability/await-keys.ts';
import { needsSecondaries } from '../durability/await-secondaries.ts';
import { asksForHelp } from '../matrix/help.ts';
import { MATRIX, type Row, type Step } from '../matrix/matrix.ts';
import { auditRecord, newPass, type Pass, restart } from '../matrix/pass.ts';
import { runFailed, runSteps } from '../matrix/run-matrix.ts';
import { handlerOf } from '../matrix/steps.ts';
import { confirmNamespace, enterNamespace, enterWithoutStorage } from '../namespaces/enter.ts';
import { sampleRoute } from '../pipeline.ts';
import type { ChargeDeps } from '../quotas/rate-charges.ts';
import { limitRates, type RateLimits } from '../quotas/rate-limits.ts';
import { answerOf, errorAnswer, refusalOf } from '../response/respond.ts';
import type { Gate } from '../routing/gate.ts';
import { answersIn, type Located } from '../routing/locate-target.ts';
import { hasValidIdentifiers, type Router } from '../routing/path-router.ts';
import { SYSTEM_MOUNT } from '../routing/system-mount.ts';
import { servesOnStandby } from './routing.ts';

export type StandbyPipelineDeps = {
  readonly core: Core;
  readonly gate: Gate;
  readonly router: Router;
  readonly rateLimits: RateLimits;
};

/** The answer is `misdirected` when the request needs the active node. */
export async function readOnStandby(
  deps: StandbyPipelineDeps,
  source: ReadSource,
  request: Request,
): Promise<HttpAnswer> {
  const { core, router, rateLimits } = deps;
  const { clock, metrics } = core.env;
  const begun = clock.monotonic();
  const work = core.inFlight.enter(request);
  metrics.gauge('vault.core.in_flight_requests', core.inFlight.count());
  try {
    if (wantsActiveNode(core, request)) throw new NotActive();
    const located = await caughtUpFor(deps, source, request).catch(decline);
    const pass = newPass(core, 'standby', located.request, located.target);
    work.clientId = () => auditRecord(pass).clientId?.() ?? '';
    const limits: ChargeDeps = {
      core,
      router,
      read: (reading) => core.barrier.readCaughtUp(reading).catch(decline),
    };
    const answer = await limitRates(limits, rateLimits, () => serve(deps, source, pass))(request);
    metrics.increment('vault.ha.standby.served');
    metrics.sample('vault.core.handle_request', clock.monotonic() - begun);
    return answer;
  } catch (failure) {
    if (failure instanceof NotActive) metrics.increment('vault.ha.standby.declined');
    return errorAnswer(refusalOf(core, request, failure));
  } finally {
    core.inFlight.leave(work);
  }
}

function decline(): never {
  throw new NotActive();
}

/** Rejects unless this node has caught up, and may serve the request's endpoint. */
async function caughtUpFor(
  deps: StandbyPipelineDeps,
  source: ReadSource,
  request: Request,
): Promise<Located> {
  if (request.wrapTtlMs !== undefined || asksForHelp(request)) decline();
  // Most of these write, and need not wait for a catch-up to find that out.
  if (!isRead(request)) await locate(deps, request);
  await source.catchUp();
  return (await locate(deps, request)) ?? decline();
}

/** Undefined where nothing is mounted, as far as this node knows. The active node explains every mistake in a path. */
async function locate({ core, router }: StandbyPipelineDeps, given: Request): Promise<Located | undefined> {
  const { operation, path } = given;
  if (path.endsWith('/') && operation === 'update') decline();
  const { request, found } =
    enterWithoutStorage(given) ?? (await core.barrier.readCaughtUp((tx) => enterNamespace(tx, given)));
  if (found === undefined) return undefined;
  const { mount, rest } = found;
  const match = router.find(backendOf(mount), rest) ?? decline();
  const { route, parameters } = match;
  const declaration = route.endpoint.operations[operation] ?? decline();
  if (!servesOnStandby(route.endpoint, operation) || !hasValidIdentifiers(match)) decline();
  if (!answersIn(request, route)) decline();
  const kind = declaration.access === 'unauthenticated' ? 'read-open' : 'read-token';
  return { request, target: { mount, route, declaration, parameters, kind } };
}

/** Rejects only with NotActive. */
async function serve(deps: StandbyPipelineDeps, source: ReadSource, pass: Pass): Promise<HttpAnswer> {
  const { core, request, target } = pass;
  const row = MATRIX[target.kind ?? 'read-token'];
  const leave = await deps.gate.enter();
  const begun = core.env.clock.monotonic();
  try {
    const refusal = await runHandler(deps, pass, row).then(() => undefined, clientsMistake);
    // A refused request takes a use of its token too.
    if ((pass.caller?.token.numUses ?? 0) > 0 || needsSecondaries(pass)) decline();
    await source.confirm(pass.touched?.read ?? []).catch(decline);
    try {
      if (refusal !== undefined) throw refusal;
      await runSteps(pass, row.after);
      return await answerOf(pass);
    } catch (failure) {
      return errorAnswer(await runFailed(pass, refusalOf(core, request, failure)));
    } finally {
      sampleRoute(pass, begun);
    }
  } finally {
    releaseShares(pass);
    leave();
  }
}

/** Every other failure may be this node's own. */
function clientsMistake(failure: unknown): Refusal {
  return failure instanceof Refusal && failure.status < 500 ? failure : decline();
}

/** Long work between two transactions runs here only where the declaration says so: then it reaches nothing outside. */
async function runHandler({ gate }: StandbyPipelineDeps, pass: Pass, row: Row): Promise<void> {
  const { core, target } = pass;
  const { ahead } = handlerOf(pass);
  takeSlot(pass);
  if (ahead === undefined) return transact(pass, row.inside);
  try {
    if (ahead.isSeldom) return await transact(pass, row.inside);
  } catch (failure) {
    if (!(failure instanceof ReachFirst)) throw failure;
  }
  if (target.declaration.onStandbyNode !== 'serve') decline();
  await transact(pass, row.ahead);
  const instance = core.mounts.of(target.mount);
  pass.finding = await gate.aside(() =>
    instance.reach((world) =>
      ahead.reach(pass.question, { ...trackedWorld(pass, world), write: decline, writeAll: decline }),
    ),
  );
  await transact(pass, row.inside);
}

async function transact(pass: Pass, steps: readonly Step[]): Promise<void> {
  try {
    await pass.core.barrier.readCaughtUp(async (stored) => {
      const tx = new StandbyTx(stored);
      if (!(await isServable(pass, tx))) decline();
      await run(pass, tx, steps).finally(() => tx.confirm());
    });
  } finally {
    pass.tx = undefined;
  }
}

async function run(pass: Pass, tx: Tx, steps: readonly Step[]): Promise<void> {
  await restart(pass, tx);
  await runSteps(pass, steps);
}

/** Whether the mount is still the one that was located, and the shared data of a performance secondary is fit for the request. */
async function isServable({ core, request, target }: Pass, tx: ReadTx): Promise<boolean> {
  if (request.namespace !== undefined) await confirmNamespace(tx, request);
  const here = inNamespace(tx, request.namespace);
  if (
    target.mount !== SYSTEM_MOUNT &&
    (await findMount(here, request.path))?.mount.uuid !== target.mount.uuid
  )
    return false;
  if (core.replication.performance.mode() !== 'secondary') return true;
  if (target.declaration.onPerformanceSecondary === 'forward' && !target.mount.local) return false;
  if ((await loadProgress(tx)).partial || (await lacksLateWrite(core, tx))) return false;
  return !(await lacksRequiredState(core, request, tx));
}
