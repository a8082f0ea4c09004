/** Whether this node serves, forwards or refuses a request. Pure: `admission.ts` gathers the facts and acts on the result. */
import type { NodeState, OperationDeclaration } from '@holdfast/api';
import type { SuccessorPort } from '../../../replication/dr/forwarding.ts';

export type RoutedRequest = {
  readonly path: string;
  /** Undefined when unknown. Such a request needs an active node. */
  readonly declaration: OperationDeclaration | undefined;
};

export type ClusterState = Exclude<NodeState, 'standby'>;

export type RoutingFacts = {
  readonly node: NodeState;
  /** The state of the active node. Differs from `node` only on a standby node. */
  readonly cluster: ClusterState;
  /** For a while after a switchover: the new primary. */
  readonly successor?: SuccessorPort | 'unreachable' | undefined;
  /** `stop_reads` is set and the write lease has lapsed, so another cluster may have newer data. */
  readonly leaseLapsed?: boolean;
};

export type RefusalReason = ClusterState | 'lease-lapsed' | 'successor-unreachable';

export type Routing =
  | { readonly kind: 'serve' }
  | { readonly kind: 'forward'; readonly to: 'active-node' | SuccessorPort }
  | { readonly kind: 'refuse'; readonly reason: RefusalReason };

const SERVE: Routing = { kind: 'serve' };
const ACTIVE_ONLY: readonly NodeState[] = ['active'];

export function routeRequest(request: RoutedRequest, facts: RoutingFacts): Routing {
  const { node, cluster, successor } = facts;
  if (successor !== undefined && !isClusterLocal(request)) {
    return successor === 'unreachable' ? refuse('successor-unreachable') : { kind: 'forward', to: successor };
  }
  const states = request.declaration?.states ?? ACTIVE_ONLY;
  if (!states.includes(node))
    return node === 'standby' ? { kind: 'forward', to: 'active-node' } : refuse(node);
  if (!states.includes(cluster)) return refuse(cluster);
  if (facts.leaseLapsed && node === 'active' && needsWriteLease(request)) return refuse('lease-lapsed');
  return SERVE;
}

/** Whether a request is about this node or cluster, and would mean something else to another one. */
export function isClusterLocal({ path, declaration }: RoutedRequest): boolean {
  if (path.startsWith('sys/replication/')) return true;
  const { outsideTransaction = false, states = ACTIVE_ONLY } = declaration ?? {};
  return outsideTransaction || states.some((state) => state !== 'active');
}

/** A new secondary must be able to unwrap its activation token. The write guard refuses to unwrap any other token. */
export function needsWriteLease(request: RoutedRequest): boolean {
  return !isClusterLocal(request) && request.path !== 'sys/wrapping/unwrap';
}

function refuse(reason: RefusalReason): Routing {
  return { kind: 'refuse', reason };
}
