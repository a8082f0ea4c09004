/** Gathers the facts for `routeRequest`, and turns each result other than "serve" into a Refusal. */
import { NotActive, Refusal, sealedRefusal } from '../../../base/refusal.ts';
import type { SuccessorPort } from '../../../replication/dr/forwarding.ts';
import { type Core, clusterState } from '../core.ts';
import { type RefusalReason, type RoutedRequest, type RoutingFacts, routeRequest } from './route-request.ts';

export const NO_SUCCESSOR =
  'this cluster has switched over to another one, and cannot reach it. The request did nothing: try again';
export const OUT_OF_SERVICE =
  'the write lease of this primary has lapsed, and "stop_reads" is set: it serves no requests. Check whether a secondary was promoted. Reconnect the secondaries, or continue without them: "holdfast operator dr safety -suspend"';

/** How long a new primary waits for its first write lease. */
const FIRST_GRANT_MS_MAX = 3000;
const POLL_MS = 25;

/** The edge sends the request to `successor`. The client sees this text only when that fails. */
export class ForSuccessor extends Refusal {
  readonly successor: SuccessorPort;
  constructor(successor: SuccessorPort) {
    super(503, NO_SUCCESSOR);
    this.successor = successor;
  }
}

export function routingFacts(core: Core): RoutingFacts {
  return { node: core.nodeState(), cluster: clusterState(core) };
}

/** Returns only when this node serves the request. */
export function admit(core: Core, request: RoutedRequest, facts: RoutingFacts): void {
  const routing = routeRequest(request, facts);
  if (routing.kind === 'serve') return;
  if (routing.kind === 'refuse') throw refusalFor(core, routing.reason);
  throw routing.to === 'active-node' ? new NotActive() : new ForSuccessor(routing.to);
}

/** `admit` for a primary with `stop_reads`. */
export async function admitUnderLease(
  core: Core,
  request: RoutedRequest,
  facts: RoutingFacts,
): Promise<void> {
  const { clock, timers } = core.env;
  const isNew = () => Math.abs(clock.now() - (core.activeSince() ?? 0)) < FIRST_GRANT_MS_MAX;
  while (core.replication.isOutOfService() && isNew()) await timers.sleep(POLL_MS);
  admit(core, request, { ...facts, leaseLapsed: core.replication.isOutOfService() });
}

/** Vault's status and text, where Vault has the state. */
function refusalFor(core: Core, reason: RefusalReason): Refusal {
  switch (reason) {
    case 'uninitialized':
    case 'sealed':
      return sealedRefusal();
    case 'dr-secondary':
      return new Refusal(400, 'path disabled in replication DR secondary mode');
    case 'fenced':
      return new Refusal(503, core.replication.fencedText());
    case 'active':
      return new Refusal(400, 'this path is not available on an active cluster');
    case 'lease-lapsed':
      return new Refusal(503, OUT_OF_SERVICE);
    case 'successor-unreachable':
      return new Refusal(503, NO_SUCCESSOR);
  }
}
