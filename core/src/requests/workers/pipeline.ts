/**
 * A request on a worker: locate, count it against its rate limit, run the matrix as the writer would, confirm the grant.
 *
 * Invariant: a request is handed over only when it has certainly stored nothing. The writer is told what has happened to it, so
 * it is counted once and has one request line.
 */
import { WrongCredentials } from '../../backends/auth/lockout/wrong-credentials.ts';
import { NeedsWriter, NotActive, needsWriter, Refusal } from '../../base/refusal.ts';
import { OverShare } from '../../base/shares.ts';
import type { HandedOver, Request } from '../../model/logical/request.ts';
import { DamagedData } from '../../storage/engine/engine.ts';
import type { HttpAnswer } from '../kernel/answer.ts';
import type { Work } from '../kernel/bulkheads/in-flight.ts';
import { releaseShares, takeSlot } from '../kernel/bulkheads/request-shares.ts';
import { hasConsistencyHeaders, wantsActiveNode, withIndexHeader } from '../kernel/consistency/headers.ts';
import type { Core } from '../kernel/core.ts';
import { auditRecord, hasEffect, newPass, type Pass } from '../kernel/matrix/pass.ts';
import { runFailed, runMatrix } from '../kernel/matrix/run-matrix.ts';
import { sampleRequest, sampleRoute } from '../kernel/pipeline.ts';
import { type RateLimits, refuseOverLimit, type Verdict, withHeaders } from '../kernel/quotas/rate-limits.ts';
import { outcomeUnknown, underLeadership } from '../kernel/response/leadership-loss.ts';
import { answerOf, errorAnswer, refusalOf } from '../kernel/response/respond.ts';
import { type Located, locate } from '../kernel/routing/locate-target.ts';
import type { Router } from '../kernel/routing/path-router.ts';
import type { ServingScope } from '../serving/serving-scope.ts';
import { servesOnWorker } from './allow-list.ts';
import type { ToWriter } from './calls.ts';
import type { SharedState } from './shared-state.ts';

export type WorkerAnswer = HttpAnswer | { readonly handedOver: HandedOver };

export type WorkerPipelineDeps = {
  readonly core: Core;
  readonly scope: ServingScope;
  readonly router: Router;
  /** Says which requests have a limit. The writer counts them. */
  readonly rateLimits: RateLimits;
  readonly writer: ToWriter;
  readonly state: SharedState;
  logNamespace(request: Request): void;
};

const ACTIVE = { node: 'active', cluster: 'active' } as const;

export function handOver({ id }: Request, isAudited = false, verdict?: Verdict): WorkerAnswer {
  return { handedOver: { id, isAudited, rateHeaders: verdict?.headers } };
}

/** Never rejects. */
export async function serveOnWorker(deps: WorkerPipelineDeps, work: Work): Promise<WorkerAnswer> {
  const { core, router, rateLimits, writer } = deps;
  const { request } = work;
  const started = core.env.clock.monotonic();
  let located: Located;
  let verdict: Verdict | undefined;
  try {
    located = await locateAllowed(deps, request);
    const charges = rateLimits.isIdle()
      ? []
      : await rateLimits.chargesOf({ core, router, read: core.store.read }, request);
    if (charges.length > 0) verdict = await writer.call('countRequest', charges);
  } catch {
    // The writer explains every mistake in a path.
    return handOver(request);
  }
  if (verdict?.refusedBy !== undefined) return refuseOverLimit(core, request, located.request, verdict);
  const pass = newPass(core, 'active', located.request, located.target);
  work.clientId = () => auditRecord(pass).clientId?.() ?? '';
  let answer: HttpAnswer;
  try {
    answer = await run(deps, pass);
  } catch (failure) {
    if (failure instanceof NotActive || (failure instanceof NeedsWriter && pass.phase !== 'committed'))
      return handOver(request, pass.auditedRequest, verdict);
    answer = errorAnswer(refusalOf(core, request, failure));
  }
  sampleRequest(core, pass, started);
  return verdict === undefined ? answer : withHeaders(answer, verdict.headers);
}

async function locateAllowed(
  { core, scope, router }: WorkerPipelineDeps,
  request: Request,
): Promise<Located> {
  const loading = scope.edge.current();
  if (loading !== undefined) await loading;
  // It refuses a header that the configuration forbids. A worker is part of the active node.
  if (hasConsistencyHeaders(core)) wantsActiveNode(core, request);
  const located = await locate({ core, router, help: needsWriter }, request, ACTIVE);
  const { target } = located;
  const isAllowed = target.kind === undefined && servesOnWorker(target.route.endpoint, request.operation);
  return isAllowed ? located : needsWriter();
}

async function run(deps: WorkerPipelineDeps, pass: Pass): Promise<HttpAnswer> {
  const { core, request } = pass;
  const { clock } = core.env;
  const begun = clock.monotonic();
  try {
    takeSlot(pass);
    // Long work steps aside, so that no seal waits for it. Only the writer's gate allows that.
    await runMatrix(pass, needsWriter);
  } catch (thrown) {
    if (isForWriter(pass, thrown)) {
      await pass.requestLine?.catch(() => undefined);
      needsWriter();
    }
    const refusal = await runFailed(pass, refusalOf(core, request, await underLeadership(pass, thrown)));
    sampleRoute(pass, begun);
    throw refusal;
  } finally {
    releaseShares(pass);
  }
  sampleRoute(pass, begun);
  deps.logNamespace(request);
  const plain = await answerOf(pass);
  const answer = hasConsistencyHeaders(core)
    ? await withIndexHeader(pass, plain, () => deps.writer.call('indexHeader'))
    : plain;
  if (deps.state.isGranted(clock)) return answer;
  await deps.writer
    .call('confirmServing', request.path, pass.phase === 'committed')
    .catch((failure: unknown) => {
      throw hasEffect(pass) ? outcomeUnknown(request, failure) : failure;
    });
  return answer;
}

/** A wrong credential counts towards a lockout, and a refusal takes a use of its token. Neither may be lost to a conflict. */
function isForWriter({ phase, caller }: Pass, failure: unknown): boolean {
  if (phase === 'committed') return false;
  // The writer records the damage, and may know a node that has the entry intact.
  if (failure instanceof DamagedData && phase === 'no-effect') return true;
  // Connections are not spread evenly, so only the writer refuses a tenant.
  if (failure instanceof OverShare) return true;
  if (failure instanceof NeedsWriter || failure instanceof WrongCredentials) return true;
  return failure instanceof Refusal && (caller?.token.numUses ?? 0) > 0;
}
