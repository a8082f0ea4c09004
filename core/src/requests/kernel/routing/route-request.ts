/**
 * Decides where a request runs: on which cluster, node and thread. Pure: `admission.ts` gathers the facts and acts on the result.
 *
 * A standby node also asks before the body is read and the endpoint is known. Invariant: a request that it sends elsewhere for
 * its path alone would go there with any endpoint. What only running the request can tell is decided in `reroute.ts`.
 */

import type { Endpoint, NodeState, OperationDeclaration, OperationName, Placement } from '@holdfast/api';
import type { Serving } from '../../../model/logical/serving.ts';
import type { SuccessorPort } from '../../../replication/dr/forwarding.ts';

export type RoutedRequest = {
  readonly path: string;
  /** Undefined when unknown. Such a request is not about the node that gets it. */
  readonly declaration: OperationDeclaration | undefined;
  /** If absent, a standby node does not treat the request as a read. */
  readonly operation?: OperationName;
  /** Absent until the mount table has been read. */
  readonly target?: RoutedTarget;
  /** The client asks for the active node, for response wrapping or for path help. */
  readonly needsActiveNode?: boolean;
};

export type RoutedTarget = {
  readonly mount: { readonly local: boolean };
  /** If the route has a `subject` function, the request names a mount or audit device, which may be a local one. */
  readonly route: {
    readonly endpoint: Endpoint;
    readonly subject?: unknown;
    readonly serving?: Serving | undefined;
  };
};

export type ClusterState = Exclude<NodeState, 'standby'>;

/** The state of the thread, node and cluster on which routing depends. */
export type RoutingFacts = {
  readonly node: NodeState;
  /** The state of the active node. Differs from `node` only on a standby node. */
  readonly cluster: ClusterState;
  readonly isWorker?: boolean;
  /** The node is `sealed` for a pending restore. */
  readonly isRestoring?: boolean;
  /** This node is a performance standby that serves reads now. */
  readonly servesReads?: boolean;
  readonly isPerformanceSecondary?: boolean;
  /** For a while after a switchover: the new primary. */
  readonly successor?: SuccessorPort | 'unreachable' | undefined;
  /** `stop_reads` is set and the write lease has lapsed, so another cluster may have newer data. */
  readonly leaseLapsed?: boolean;
  /** The data has moved to Vault or OpenBao. */
  readonly isExported?: boolean;
};

export type RefusalReason = ClusterState | 'exported' | 'lease-lapsed' | 'successor-unreachable';

/** The routing results for which this thread authorizes, audits and responds to the request. */
export type Admitted =
  /** A performance secondary enforces `placement` after it has authorized the request. */
  | { readonly kind: 'serve'; readonly placement?: Placement }
  | { readonly kind: 'standby-read'; readonly placement?: undefined }
  /** Only the handler runs on the performance primary. */
  | { readonly kind: 'performance-primary'; readonly placement: 'forward' };

export type Routing =
  | Admitted
  | { readonly kind: 'main-thread' }
  | { readonly kind: 'active-node' }
  | { readonly kind: 'successor'; readonly port: SuccessorPort }
  | { readonly kind: 'refuse'; readonly reason: RefusalReason };

export const SERVE: Admitted = { kind: 'serve' };
export const MAIN_THREAD: Routing = { kind: 'main-thread' };
export const ACTIVE_NODE: Routing = { kind: 'active-node' };
const STANDBY_READ: Routing = { kind: 'standby-read' };
const PERFORMANCE_PRIMARY: Routing = { kind: 'performance-primary', placement: 'forward' };

const ACTIVE_ONLY: readonly NodeState[] = ['active'];

export function routeRequest(request: RoutedRequest, facts: RoutingFacts): Routing {
  const routing = routeOnMainThread(request, facts);
  if (!facts.isWorker) return routing;
  const staysHere = routing.kind === 'serve' || routing.kind === 'standby-read';
  return staysHere && suitsWorker(request, facts) ? routing : MAIN_THREAD;
}

/** Routes a request toward the performance primary. Only the active node has the link to the performance primary. */
export function toPerformancePrimary(node: NodeState): Routing {
  return node === 'standby' ? ACTIVE_NODE : PERFORMANCE_PRIMARY;
}

/**
 * Returns where an operation runs in a performance replication set. On a secondary, `local` runs there, `serve` runs there unless
 * it writes shared data, `forward` runs on the primary, and `refuse` is not allowed. The primary checks a forwarded request with
 * the same function.
 */
export function placementOf(
  { mount, route: { endpoint, serving } }: RoutedTarget,
  operation: OperationName,
): Placement {
  if (mount.local) return 'local';
  const declaration = endpoint.operations[operation];
  // Such a request is only ever refused, or answered with help.
  if (declaration === undefined) return 'serve';
  if (declaration.onPerformanceSecondary !== undefined) return declaration.onPerformanceSecondary;
  if (declaration.outsideTransaction || endpoint.backend === 'sys' || serving?.isClusterLocal) return 'local';
  return operation === 'read' || operation === 'list' || declaration.access === 'login' ? 'serve' : 'forward';
}

/** Whether every node answers this request itself, a standby node too. */
export function isAboutNode({ declaration }: RoutedRequest): boolean {
  return declaration?.states?.includes('standby') === true;
}

/** Whether a request is about this node or cluster, and would mean something else to another one. */
export function isClusterLocal({ path, declaration }: RoutedRequest): boolean {
  if (path.startsWith('sys/replication/')) return true;
  const { outsideTransaction = false, states = ACTIVE_ONLY } = declaration ?? {};
  return outsideTransaction || states.some((state) => state !== 'active');
}

/**
 * Whether the request needs the write lease under `stop_reads`. A new secondary must be able to unwrap its activation token. The
 * write guard refuses to unwrap any other token.
 */
export function needsWriteLease(request: RoutedRequest): boolean {
  return !isClusterLocal(request) && request.path !== 'sys/wrapping/unwrap';
}

function routeOnMainThread(request: RoutedRequest, facts: RoutingFacts): Routing {
  const { node, cluster, successor } = facts;
  if (successor !== undefined && !isClusterLocal(request))
    return successor === 'unreachable'
      ? refuse('successor-unreachable')
      : { kind: 'successor', port: successor };
  if (node === 'standby' && !isAboutNode(request))
    return facts.servesReads && suitsStandby(request, facts) ? STANDBY_READ : ACTIVE_NODE;
  if (facts.isRestoring && request.declaration?.duringRestore) return SERVE;
  const states = request.declaration?.states ?? ACTIVE_ONLY;
  if (!states.includes(cluster)) return refuse(cluster);
  if (facts.isExported && !isClusterLocal(request)) return refuse('exported');
  if (facts.leaseLapsed && node === 'active' && needsWriteLease(request)) return refuse('lease-lapsed');
  const { target, operation } = request;
  if (!facts.isPerformanceSecondary || target === undefined || operation === undefined) return SERVE;
  const placement = placementOf(target, operation);
  return placement === 'forward' && target.route.subject === undefined
    ? toPerformancePrimary(node)
    : { kind: 'serve', placement };
}

function suitsStandby(request: RoutedRequest, facts: RoutingFacts): boolean {
  const { path, declaration, operation, target } = request;
  if (operation === undefined || request.needsActiveNode || facts.isExported) return false;
  if (target !== undefined) return isLocalRead(target, operation, facts);
  if (path.startsWith('sys/')) return declaration?.onStandbyNode === 'serve';
  return operation === 'read' || operation === 'list' || operation === 'update';
}

function suitsWorker({ path, operation, target }: RoutedRequest, facts: RoutingFacts): boolean {
  if (target === undefined || operation === undefined) return !path.startsWith('sys/');
  if (facts.isPerformanceSecondary && !isLocalRead(target, operation, facts)) return false;
  const { endpoint, serving } = target.route;
  if (serving?.onWorkers?.test(endpoint.path)) return true;
  return serving?.readsOnWorkers === true && onlyReads(endpoint, operation);
}

/** Whether the operation only reads, and this cluster's data may answer it. */
function isLocalRead(target: RoutedTarget, operation: OperationName, facts: RoutingFacts): boolean {
  const placement = facts.isPerformanceSecondary ? placementOf(target, operation) : 'serve';
  return (placement === 'serve' || placement === 'local') && onlyReads(target.route.endpoint, operation);
}

/** Whether the operation only reads, according to its declaration. */
function onlyReads({ backend, operations }: Endpoint, operation: OperationName): boolean {
  const declaration = operations[operation];
  if (declaration === undefined) return false;
  if (declaration.onStandbyNode === 'serve') return true;
  const isRead = operation === 'read' || operation === 'list';
  return isRead && backend !== 'sys' && declaration.access !== 'login';
}

function refuse(reason: RefusalReason): Routing {
  return { kind: 'refuse', reason };
}
