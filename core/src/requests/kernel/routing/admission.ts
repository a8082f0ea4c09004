/**
 * Decides whether this thread serves a request. It collects the node state for `routeRequest`, and throws if the request must be
 * refused or sent to another thread, node or cluster.
 */

import { NeedsWriter, NotActive, NotServing, Refusal, sealedRefusal } from '../../../base/refusal.ts';
import type { SuccessorPort } from '../../../replication/dr/forwarding.ts';
import { SAFETY_TEXT } from '../../../replication/dr/safety/texts.ts';
import { isExported } from '../../../storage/ledger/features.ts';
import { type Core, roleState } from '../core.ts';
import type { Pass } from '../matrix/pass.ts';
import {
  type Admitted,
  type RefusalReason,
  type RoutedRequest,
  type Routing,
  type RoutingFacts,
  routeRequest,
} from './route-request.ts';

export const NO_SUCCESSOR =
  'this cluster has switched over to another one, and cannot reach it. The request did nothing: try again';
export const OUT_OF_SERVICE =
  'the write lease of this primary has lapsed, and "stop_reads" is set: it serves no requests. Check whether a secondary was promoted. Reconnect the secondaries, or continue without them: "holdfast operator dr safety -suspend"';

/** How long a request waits for a new primary's first write lease, or for a renewal at the witness. */
const FIRST_GRANT_MS_MAX = 3000;
const POLL_MS = 25;

/**
 * Thrown to make the HTTP server forward the request to `successor`, the new primary after a switchover. The client sees this
 * text only if that fails.
 */
export class ForSuccessor extends NotServing {
  readonly successor: SuccessorPort;
  constructor(successor: SuccessorPort) {
    super(503, NO_SUCCESSOR);
    this.successor = successor;
  }
}

/** Collects the state of the thread, node and cluster on which routing depends. */
export function routingFacts(core: Core, isWorker = false, servesReads = false): RoutingFacts {
  const node = core.nodeState();
  const isRestoring = node === 'sealed' && !isWorker && core.conversions?.isPending() === true;
  return {
    node,
    cluster: node === 'standby' ? roleState(core.replication) : node,
    isWorker,
    isRestoring,
    // Request workers do not run on a cluster whose data was exported.
    isExported: !isWorker && isExported(core.barrier.ledger),
    servesReads,
  };
}

/** Routes a request, and throws unless this thread serves it. */
export function admit(core: Core, request: RoutedRequest, facts: RoutingFacts): Admitted {
  return enforceRouting(core, routeRequest(request, facts));
}

/**
 * Routes a request again, and throws as `admit` does. Call it after long work or a wait, during which the node may have changed
 * its role.
 */
export function readmit({ core, request: { path, operation }, target, isOnWorker, standby }: Pass): void {
  const facts = routingFacts(core, isOnWorker, standby !== undefined);
  admit(core, { path, operation, declaration: target.declaration }, facts);
}

/**
 * Throws for a routing result that this thread does not serve. The pipeline turns the error into a result that tells the HTTP
 * server where to send the request.
 */
export function enforceRouting(core: Core, routing: Routing): Admitted {
  switch (routing.kind) {
    case 'main-thread':
      throw new NeedsWriter();
    case 'active-node':
      throw new NotActive();
    case 'successor':
      throw new ForSuccessor(routing.port);
    case 'refuse':
      throw refusalFor(core, routing.reason);
    default:
      return routing;
  }
}

/**
 * Like `admit`, for a primary with `stop_reads`, which refuses requests while its write lease has lapsed. It first waits briefly
 * for a lease that is about to be granted.
 */
export async function admitUnderLease(
  core: Core,
  request: RoutedRequest,
  facts: RoutingFacts,
): Promise<void> {
  const { clock, timers } = core.env;
  const isNew = () => Math.abs(clock.now() - (core.activeSince() ?? 0)) < FIRST_GRANT_MS_MAX;
  const until = clock.monotonic() + FIRST_GRANT_MS_MAX;
  const isRegaining = () => clock.monotonic() < until && core.replication.guard.isRegaining();
  while (core.replication.isOutOfService() && (isNew() || isRegaining())) await timers.sleep(POLL_MS);
  admit(core, request, { ...facts, leaseLapsed: core.replication.isOutOfService() });
}

/** Returns the refusal for a node state, with Vault's status and text if Vault has that state. */
function refusalFor(core: Core, reason: RefusalReason): Refusal {
  switch (reason) {
    case 'uninitialized':
    case 'sealed':
      return sealedRefusal();
    case 'dr-secondary':
      return new NotServing(400, 'path disabled in replication DR secondary mode');
    case 'fenced':
      return new NotServing(503, core.replication.fencedText());
    case 'active':
      return new Refusal(400, 'this path is not available on an active cluster');
    case 'exported':
      return new NotServing(503, SAFETY_TEXT.exported);
    case 'lease-lapsed':
      return new NotServing(
        503,
        core.replication.guard.isOnProbation() ? SAFETY_TEXT.probation : OUT_OF_SERVICE,
      );
    case 'successor-unreachable':
      return new NotServing(503, NO_SUCCESSOR);
  }
}
