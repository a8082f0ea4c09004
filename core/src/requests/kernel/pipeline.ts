/** A request from the gate to its answer: admit, locate, run the matrix. Every failure becomes an answer. */
import type { OperationDeclaration } from '@holdfast/api';
import type { Request } from '../../model/logical/request.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import { NoRoom } from '../../storage/engine/engine.ts';
import type { HttpAnswer } from './answer.ts';
import type { Work } from './bulkheads/in-flight.ts';
import { releaseShares, takeSlot } from './bulkheads/request-shares.ts';
import { awaitRequiredState, hasConsistencyHeaders, withIndexHeader } from './consistency/headers.ts';
import type { Core } from './core.ts';
import { afterIntent } from './durability/await-secondaries.ts';
import { awaitFreshData } from './forwarding/freshness.ts';
import type { HelpDeps } from './matrix/help.ts';
import { auditRecord, hasEffect, newPass, type Pass } from './matrix/pass.ts';
import { runFailed, runMatrix } from './matrix/run-matrix.ts';
import { createNamespaceLog } from './namespaces/ignored.ts';
import { outcomeUnknown, underLeadership } from './response/leadership-loss.ts';
import { answerOf, errorAnswer, refusalOf } from './response/respond.ts';
import { admit, admitUnderLease, routingFacts } from './routing/admission.ts';
import type { Gate, StepAside } from './routing/gate.ts';
import { locate, systemDeclaration } from './routing/locate-target.ts';
import { isClusterLocal, needsWriteLease, type RoutedRequest } from './routing/route-request.ts';

export type PipelineDeps = HelpDeps & { readonly gate: Gate };

/** A request in flight. It has a pass once it is admitted. */
type Call = { readonly work: Work; readonly stepAside: StepAside; pass: Pass | undefined };

/** The function that answers every request of a node. */
export function createPipeline(deps: PipelineDeps): (request: Request) => Promise<HttpAnswer> {
  const { core, gate } = deps;
  const { clock, metrics } = core.env;
  const logNamespace = createNamespaceLog(core.env);
  const stopsReads = core.config.safety?.writeLease?.stopsReads === true;

  async function serve(call: Call): Promise<HttpAnswer> {
    const facts = routingFacts(core);
    const { request, target } = await locate(deps, call.work.request, facts);
    const routed = { path: request.path, declaration: target.declaration };
    const needsLease = stopsReads && facts.node === 'active' && needsWriteLease(routed);
    if (needsLease) await admitUnderLease(core, routed, facts);
    else admit(core, routed, facts);

    const pass = newPass(core, facts.node, request, target);
    call.pass = pass;
    call.work.clientId = () => auditRecord(pass).clientId?.() ?? '';
    const begun = clock.monotonic();
    try {
      takeSlot(pass);
      await runMatrix(pass, call.stepAside);
      // The lease may have lapsed before the data was read. The write guard has checked a commit.
      if (needsLease && pass.phase !== 'committed') await admitUnderLease(core, routed, facts);
    } catch (thrown) {
      const failure = await underLeadership(pass, afterIntent(pass, thrown));
      throw await runFailed(pass, refusalOf(core, request, failure));
    } finally {
      releaseShares(pass);
      sampleRoute(pass, begun);
    }
    logNamespace(request);
    const answer = await answerOf(pass);
    return hasConsistencyHeaders(core) ? withIndexHeader(pass, answer) : answer;
  }

  return async (request) => {
    const started = clock.monotonic();
    // A scrape of the metrics is in flight too, so it never sees a stale gauge.
    const work = core.inFlight.enter(request);
    metrics.gauge('vault.core.in_flight_requests', core.inFlight.count());
    const { path, operation } = request;
    const declaration = systemDeclaration(deps.router, path, operation);
    const leave = bypassesGate(declaration) ? undefined : await gate.enter();
    const stepAside: StepAside = async (aside) => {
      try {
        return await (leave === undefined ? aside() : gate.aside(aside));
      } finally {
        await settled(core);
      }
    };
    const call: Call = { work, stepAside, pass: undefined };
    try {
      // The node reports its own status at any time.
      if (leave === undefined && operation === 'read') return await serve(call);
      await settled(core);
      if (core.nodeState() === 'dr-secondary') await awaitSwitchover(core, call, { path, declaration });
      if (hasConsistencyHeaders(core) && !isClusterLocal({ path, declaration }))
        await awaitRequiredState(core, request, stepAside);
      const stale = awaitFreshData(core, request, declaration, stepAside);
      if (stale !== undefined) await stale;
      const answer = await serve(call);
      // New key shares and the tokens of a ceremony exist nowhere else, so they are never withheld.
      if (leave === undefined) return answer;
      // After a process pause, another node or cluster may have taken over.
      const unsettled = settled(core);
      if (unsettled !== undefined) {
        await unsettled.catch((failure: unknown) => {
          throw call.pass !== undefined && hasEffect(call.pass) ? outcomeUnknown(request, failure) : failure;
        });
      }
      // No answer leaves after the status says "fenced", for example behind a slow audit device.
      if (core.nodeState() === 'fenced') admit(core, { path, declaration: undefined }, routingFacts(core));
      return answer;
    } catch (failure) {
      if (failure instanceof NoRoom) metrics.increment('vault.storage.writes_refused');
      return errorAnswer(refusalOf(core, request, failure));
    } finally {
      leave?.();
      core.inFlight.leave(work);
      sampleRequest(core, call.pass, started);
    }
  };
}

/** Requests about the node itself must get through while a role change holds the others. */
function bypassesGate(declaration: OperationDeclaration | undefined): boolean {
  return declaration?.outsideTransaction === true || declaration?.access === 'dr-operation';
}

/** Undefined when this node is certainly the active one, and its cluster may act in its role. */
export function settled(core: Core): Promise<void> | undefined {
  const held = core.ha.confirmLease();
  return held === undefined ? core.replication.settled() : held.then(() => core.replication.settled());
}

/** On a DR secondary: holds a client's request while a switchover is in progress, and routes it when there is a successor. */
async function awaitSwitchover(core: Core, { work, stepAside }: Call, routed: RoutedRequest): Promise<void> {
  const { connectedMs } = work.request;
  if (connectedMs === undefined || isClusterLocal(routed)) return;
  const successor = await stepAside(() => core.replication.forwarding.route(connectedMs));
  if (successor !== undefined) admit(core, routed, { ...routingFacts(core), successor });
}

export function sampleRequest({ env }: Core, pass: Pass | undefined, started: number): void {
  const { access, outsideTransaction } = pass?.target.declaration ?? {};
  // Health probes and scrapes would hide the latency of clients. Vault leaves them out too.
  if (access === 'unauthenticated' && outsideTransaction && !pass?.request.token) return;
  const name = access === 'login' ? 'vault.core.handle_login_request' : 'vault.core.handle_request';
  env.metrics.sample(name, env.clock.monotonic() - started);
}

/** By mount and operation, under the metric names that Vault's dashboards use. */
export function sampleRoute({ core, target, operation, request }: Pass, begun: number): void {
  if (target.unmounted) return;
  const { clock, metrics } = core.env;
  const mount = mountRequestPath(target.mount).replaceAll('/', '-');
  metrics.sample(`vault.route.${operation ?? request.operation}.${mount}`, clock.monotonic() - begun);
}
