/**
 * Runs a request from its arrival to its response, on every thread of every node: catch up with the active node (on a standby
 * node), count it under the rate limits, enter the gate (which holds requests during a seal or role change), wait for the state
 * that it needs, route it, run its steps (`matrix/matrix.ts`), confirm that this node may still respond.
 *
 * Invariants:
 * - Every failure becomes a response. A response that sends the request elsewhere means that nothing was stored here.
 * - Requests on a worker thread, and reads that a standby node serves itself (standby reads), are tentative: they route a request
 *   before they count it, and pass on any request that
 *   fails
 *   before its steps run. The main thread of the active node then produces the error for an invalid path.
 * - A node counts a request once and writes one audit request line for it, whichever of its threads ran it.
 */
import { NeedsWriter, NotActive, needsWriter, notActive } from '../../base/refusal.ts';
import { isRead, isScan } from '../../model/logical/request.ts';
import { mountRequestPath } from '../../model/mounts/mount.ts';
import type { Store } from '../../storage/barrier/store.ts';
import { NoFreeSpace } from '../../storage/engine/engine.ts';
import type { HttpResult } from './answer.ts';
import type { InFlightRequest } from './bulkheads/in-flight.ts';
import { releaseShares, takeSlot } from './bulkheads/request-shares.ts';
import {
  awaitRequiredState,
  hasConsistencyHeaders,
  wantsActiveNode,
  withIndexHeader,
} from './consistency/headers.ts';
import type { ReadSource } from './consistency/standby-read.ts';
import { standbyStore } from './consistency/standby-store.ts';
import type { Core } from './core.ts';
import { afterIntent } from './durability/await-secondaries.ts';
import { awaitFreshData } from './forwarding/freshness.ts';
import { asksForHelp, type HelpDeps } from './matrix/help.ts';
import { auditRecord, hasEffect, newPass, type Pass } from './matrix/pass.ts';
import { runFailed, runMatrix } from './matrix/run-matrix.ts';
import type { Charge } from './quotas/rate-counts.ts';
import { type RateDecision, type RateLimits, refuseOverLimit } from './quotas/rate-limits.ts';
import { auditEarlyRefusal } from './response/early-refusal.ts';
import { outcomeUnknown, underLeadership } from './response/leadership-loss.ts';
import { errorResult, httpResultOf, refusalOf } from './response/respond.ts';
import { admit, admitUnderLease, enforceRouting, routingFacts } from './routing/admission.ts';
import type { Gate, StepAside } from './routing/gate.ts';
import { type Located, locate, systemDeclaration } from './routing/locate-target.ts';
import { handOver, reroute } from './routing/reroute.ts';
import {
  isAboutNode,
  isClusterLocal,
  needsWriteLease,
  type RoutedRequest,
  type RoutingFacts,
} from './routing/route-request.ts';

/** The parts of the pipeline that differ between the main thread and a request worker. */
export type Thread = {
  /** Returns the value of X-Vault-Index after a write. `atPrimary` is the performance primary's WAL index, for a forwarded write. */
  indexHeader(atPrimary: number): Promise<string | undefined>;
  /** Confirms that this node may still respond. Returns undefined if that is already certain. */
  confirmServing(path: string, hasCommitted: boolean): Promise<void> | undefined;
} & (
  | { readonly kind: 'main'; readonly gate: Gate }
  /** All workers together are one request inside the gate. The main thread keeps the counts of the rate limits. */
  | { readonly kind: 'worker'; countRequest(charges: readonly Charge[]): Promise<RateDecision> }
);

/** The services that exist only while the node serves clients. */
export type Serving = {
  readonly rateLimits: RateLimits;
  /** Resolves when the rate limits are reloaded. Undefined if no reload is running. */
  settings(): Promise<void> | undefined;
  /** The source of standby reads. Undefined unless this node is a standby that serves reads now. */
  standbyReads(): ReadSource | undefined;
};

export type PipelineDeps = HelpDeps & {
  readonly thread: Thread;
  /** Absent for the requests of other clusters and of restore tests. */
  readonly serving?: Serving;
};

/** Serves one request. Never rejects. */
export function runPipeline(deps: PipelineDeps, work: InFlightRequest): Promise<HttpResult> {
  return new Call(deps, work).run();
}

/**
 * Waits until this node is confirmed as the active one, and its cluster may act in its role. Returns undefined if that is already
 * certain.
 */
export function awaitConfirmedRole(core: Core): Promise<void> | undefined {
  const held = core.ha.confirmLease();
  return held === undefined ? core.replication.settled() : held.then(() => core.replication.settled());
}

/** One request in flight. */
class Call {
  readonly #deps: PipelineDeps;
  readonly #work: InFlightRequest;
  /** What is known about the request without reading storage. */
  readonly #head: RoutedRequest;
  readonly #isOnWorker: boolean;
  #store: Store;
  /** Defined for a standby read. */
  #standby: ReadSource | undefined;
  /** Defined once a rate limit has let it through, on this thread or on a worker. */
  #rateHeaders: RateDecision['headers'] | undefined;
  /** Defined once it has entered the matrix. */
  #pass: Pass | undefined;

  constructor(deps: PipelineDeps, work: InFlightRequest) {
    const { path, operation, handedOver } = work.request;
    this.#deps = deps;
    this.#work = work;
    this.#head = { path, operation, declaration: systemDeclaration(deps.router, path, operation) };
    this.#isOnWorker = deps.thread.kind === 'worker';
    this.#store = deps.core.store;
    this.#rateHeaders = handedOver?.rateHeaders;
  }

  async run(): Promise<HttpResult> {
    const { core, serving } = this.#deps;
    const started = core.env.clock.monotonic();
    let leave: (() => void) | undefined;
    let answer: HttpResult;
    try {
      const standby = isAboutNode(this.#head) ? undefined : serving?.standbyReads();
      if (standby !== undefined) await this.#catchUp(standby);
      const routed = this.#isTentative() ? await this.#route() : undefined;
      const counting = serving && this.#limitRate(serving);
      const overLimit = counting && (await counting);
      if (overLimit !== undefined) {
        if (standby !== undefined) this.#measure(overLimit, started);
        return overLimit;
      }

      this.#admitDuringStop();
      const gate = this.#gate();
      leave = gate && (await gate.enter(this.#admitDuringStop));
      // A standby read has caught up, and the node reports its own status at any time.
      const isStatus = bypassesGate(this.#head) && this.#head.operation === 'read';
      if (standby === undefined && !isStatus) {
        const unsettled = awaitConfirmedRole(core);
        if (unsettled !== undefined) await unsettled;
        if (mayLackState(core)) await this.#awaitState();
      }
      const pass = routed ?? (await this.#route());
      answer = await this.#serve(pass);

      // A standby read is confirmed already. New key shares and the tokens of a ceremony exist nowhere else, so they are never withheld.
      if (standby === undefined && !bypassesGate(this.#head)) {
        const confirming = this.#confirmServing(pass);
        if (confirming !== undefined) await confirming;
        // No response is sent after the status says "fenced", for example behind a slow audit device.
        if (core.nodeState() === 'fenced')
          admit(core, { path: this.#head.path, declaration: undefined }, routingFacts(core));
      }
    } catch (failure) {
      answer = await this.#respondToThrown(failure);
    } finally {
      leave?.();
    }
    if (answer.handedOver !== undefined) return answer;
    this.#measure(answer, started);
    return this.#rateHeaders ? { ...answer, headers: { ...answer.headers, ...this.#rateHeaders } } : answer;
  }

  /** Makes this a standby read. A request that is certainly for another node or thread waits for no catch-up. */
  async #catchUp(standby: ReadSource): Promise<void> {
    const { core } = this.#deps;
    const { request } = this.#work;
    // Before the request is tentative: this node's own configuration decides whether the header is refused.
    const needsActiveNode =
      wantsActiveNode(core, request) ||
      request.wrapTtlMs !== undefined ||
      asksForHelp(request) ||
      isScan(request);
    this.#standby = standby;
    this.#store = standbyStore(core.barrier);
    const facts = this.#facts();
    admit(core, { ...this.#head, needsActiveNode }, facts);
    if (!isRead(request) || this.#isOnWorker) {
      const located = await locate(this.#deps, this.#store, request, facts);
      // The catch-up may bring the mount.
      if (!located.target.unmounted) admit(core, routedOf(located), facts);
    }
    await standby.catchUp();
  }

  /** Routes the request. Rejects unless it is for this thread. */
  async #route(): Promise<Pass> {
    const { core } = this.#deps;
    const facts = this.#facts();
    const located = await locate(this.#deps, this.#store, this.#work.request, facts);
    const { request, target } = located;
    if (isUnderLease(core, facts.node, located)) await admitUnderLease(core, routedOf(located), facts);
    const isPerformanceSecondary =
      core.replication.performance.mode() === 'secondary' && request.forwarded === undefined;
    const routing = admit(
      core,
      routedOf(located),
      isPerformanceSecondary ? { ...facts, isPerformanceSecondary } : facts,
    );
    // The node has become active meanwhile, or the path leads through a namespace to an endpoint about the node.
    if (this.#standby !== undefined && routing.kind !== 'standby-read') notActive();
    const site = { routing, isOnWorker: this.#isOnWorker, standby: this.#standby, store: this.#store };
    return newPass(core, facts.node, request, target, site);
  }

  /**
   * Applies the rate limits. Returns undefined if there is nothing to count. A new limit is in force once the write that created
   * it has returned.
   */
  #limitRate({ rateLimits, settings }: Serving): Promise<HttpResult | undefined> | undefined {
    if (this.#rateHeaders !== undefined) return undefined;
    // Probes and operators never wait for the storage here.
    const loading = this.#head.path.startsWith('sys/') ? undefined : settings();
    return loading === undefined && rateLimits.isIdle() ? undefined : this.#count(rateLimits, loading);
  }

  /** Counts the request. Resolves with the error response if it is over its limit. */
  async #count(limits: RateLimits, loading: Promise<void> | undefined): Promise<HttpResult | undefined> {
    const { core, router, thread } = this.#deps;
    const { request } = this.#work;
    if (loading !== undefined) await (this.#isTentative() ? loading : Promise.allSettled([loading]));
    const read: Store['read'] = (reading) => this.#store.read(reading);
    const charges = limits.isIdle() ? [] : await limits.chargesOf({ core, router, read }, request);
    if (charges.length === 0) return undefined;
    const decision = thread.kind === 'main' ? limits.take(charges) : await thread.countRequest(charges);
    if (decision.refusedBy !== undefined) return refuseOverLimit({ core, read }, request, decision);
    this.#rateHeaders = decision.headers;
    return undefined;
  }

  /** Waits a bounded time for the end of a switchover, and for the data that the client expects. */
  async #awaitState(): Promise<void> {
    const { core } = this.#deps;
    const { request } = this.#work;
    const head = this.#head;
    if (isClusterLocal(head)) return;
    const { connectedMs } = request;
    if (connectedMs !== undefined && core.nodeState() === 'dr-secondary') {
      const successor = await this.#stepAside(() => core.replication.forwarding.route(connectedMs));
      if (successor !== undefined) admit(core, head, { ...routingFacts(core), successor });
    }
    if (hasConsistencyHeaders(core)) await awaitRequiredState(core, request, this.#stepAside);
    const stale = awaitFreshData(core, request, head.declaration, this.#stepAside);
    if (stale !== undefined) await stale;
  }

  async #serve(pass: Pass): Promise<HttpResult> {
    const { core, thread } = this.#deps;
    const { request } = pass;
    this.#pass = pass;
    this.#work.clientId = () => auditRecord(pass).clientId?.() ?? '';
    const begun = core.env.clock.monotonic();
    try {
      takeSlot(pass);
      await runMatrix(pass, this.#stepAside);
      // The lease may have lapsed before the data was read. The write guard has checked a commit.
      if (isUnderLease(core, pass.state, pass) && pass.phase !== 'committed')
        await admitUnderLease(core, routedOf(pass), { node: 'active', cluster: 'active' });
    } catch (thrown) {
      // `auditFailed` records a failure of this write.
      await pass.requestLine?.catch(() => undefined);
      enforceRouting(core, reroute(pass, thrown));
      const failure = pass.standby ? thrown : await underLeadership(pass, afterIntent(pass, thrown));
      const refusal = await runFailed(pass, refusalOf(core, request, failure));
      sampleRoute(pass, begun);
      throw refusal;
    } finally {
      releaseShares(pass);
    }
    sampleRoute(pass, begun);
    const answer = await httpResultOf(pass);
    return hasConsistencyHeaders(core) ? withIndexHeader(pass, answer, thread.indexHeader) : answer;
  }

  /** Confirms that this node may still respond. After a process pause, another node or cluster may have taken over. */
  #confirmServing(pass: Pass): Promise<void> | undefined {
    const { request, phase } = pass;
    return this.#deps.thread
      .confirmServing(request.path, phase === 'committed')
      ?.catch((failure: unknown) => {
        throw hasEffect(pass) ? outcomeUnknown(request, failure) : failure;
      });
  }

  /** The single exit for a request that has failed or must be forwarded. A worker always hands it over to the main thread. */
  async #respondToThrown(thrown: unknown): Promise<HttpResult> {
    const { core } = this.#deps;
    const { request } = this.#work;
    const pass = this.#pass;
    const isDeclined = pass === undefined && this.#isTentative();
    const leaves =
      thrown instanceof NotActive || (thrown instanceof NeedsWriter && pass?.phase !== 'committed');
    if (this.#isOnWorker && (isDeclined || leaves))
      return handOver(request, pass?.auditedRequest, this.#rateHeaders);
    if (thrown instanceof NoFreeSpace) core.env.metrics.increment('vault.storage.writes_refused');
    const refusal = isDeclined && !leaves ? new NotActive() : refusalOf(core, request, thrown);
    // A worker has written the request line, and no matrix will write the response line.
    if (pass === undefined && request.handedOver?.isAudited && !core.audit.isStopped)
      await auditEarlyRefusal(core, this.#store, request, refusal);
    return errorResult(refusal);
  }

  #measure({ misdirected }: HttpResult, started: number): void {
    const { budget, clock, metrics } = this.#deps.core.env;
    if (this.#standby !== undefined) {
      metrics.increment(misdirected ? 'vault.ha.standby.declined' : 'vault.ha.standby.served');
      if (misdirected) return;
    }
    const { access, outsideTransaction } = this.#pass?.target.declaration ?? {};
    // Health probes and scrapes would hide the latency of clients. Vault leaves them out too.
    if (access === 'unauthenticated' && outsideTransaction && !this.#work.request.token) return;
    const name = access === 'login' ? 'vault.core.handle_login_request' : 'vault.core.handle_request';
    const now = clock.monotonic();
    metrics.sample(name, now - started);
    // An operator's request may spend its time waiting for background work.
    budget.noteRequests(now, 1, this.#head.path.startsWith('sys/') ? 0 : now - started);
  }

  /** Long work leaves the gate, so that no seal waits for it. A worker cannot. */
  readonly #stepAside: StepAside = async (work) => {
    if (this.#isOnWorker) needsWriter();
    try {
      return await (this.#gate()?.aside(work) ?? work());
    } finally {
      await awaitConfirmedRole(this.#deps.core);
    }
  };

  /** During a stop, only new requests get the error of the coming state. Those that have begun must still store their results. */
  readonly #admitDuringStop = (): void => {
    const { core, thread } = this.#deps;
    const state = thread.kind === 'main' ? thread.gate.refusesAs : undefined;
    if (state !== undefined) admit(core, this.#head, { node: state, cluster: state });
  };

  #gate(): Gate | undefined {
    const { thread } = this.#deps;
    return thread.kind === 'main' && !bypassesGate(this.#head) ? thread.gate : undefined;
  }

  #facts(): RoutingFacts {
    return routingFacts(this.#deps.core, this.#isOnWorker, this.#standby !== undefined);
  }

  #isTentative(): boolean {
    return this.#isOnWorker || this.#standby !== undefined;
  }
}

/** Requests about the node itself must get through while a role change holds the others. */
function bypassesGate({ declaration }: RoutedRequest): boolean {
  return declaration?.outsideTransaction === true || declaration?.access === 'dr-operation';
}

/**
 * Whether this cluster may lack a state that a client requires. Every cluster with performance replication has the consistency
 * headers.
 */
function mayLackState(core: Core): boolean {
  return hasConsistencyHeaders(core) || core.nodeState() === 'dr-secondary';
}

function routedOf({ request: { path, operation }, target }: Located): RoutedRequest {
  return { path, operation, declaration: target.declaration, target };
}

/** Whether the request must be refused while the write lease has lapsed, as the setting `stop_reads` demands. */
function isUnderLease({ replication }: Core, node: RoutingFacts['node'], located: Located): boolean {
  return replication.guard.guardsReads && node === 'active' && needsWriteLease(routedOf(located));
}

/** Records the request's latency by mount and operation, under the metric names that Vault's dashboards use. */
function sampleRoute({ core, target, operation, request }: Pass, begun: number): void {
  if (target.unmounted) return;
  const { clock, metrics } = core.env;
  const mount = mountRequestPath(target.mount);
  metrics.sample(`vault.route.${operation ?? request.operation}.${mount}`, clock.monotonic() - begun);
}
