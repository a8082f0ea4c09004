/**
 * Reroutes a request whose steps reveal that it belongs on the main thread, the active node or the performance primary: a step
 * throws, and `reroute` returns the destination. A `Pass` is the state of one request.
 *
 * Invariant: a request is rerouted only while it has stored nothing here, and its failure steps do not run. So it has one pair of
 * audit lines, and spends one use of its token.
 */
import { WrongCredentials } from '../../../backends/auth/lockout/wrong-credentials.ts';
import { EMPTY } from '../../../base/bytes.ts';
import { NeedsWriter, Refusal } from '../../../base/refusal.ts';
import { OverShare } from '../../../base/shares.ts';
import { IdentityWrite } from '../../../model/identity/change.ts';
import type { HandedOver, Request } from '../../../model/logical/request.ts';
import { SharedWrite } from '../../../storage/barrier/set-keys.ts';
import { DamagedData } from '../../../storage/engine/engine.ts';
import type { HttpResult } from '../answer.ts';
import { hasEffect, type Pass } from '../matrix/pass.ts';
import { handlerOf } from '../matrix/steps.ts';
import { ACTIVE_NODE, MAIN_THREAD, type Routing, SERVE, toPerformancePrimary } from './route-request.ts';

/** Returns where a failed request must go, or "serve" if `failure` is its response. */
export function reroute(pass: Pass, failure: unknown): Routing {
  if (pass.isOnWorker && needsMainThread(pass, failure)) return MAIN_THREAD;
  if (pass.standby !== undefined) {
    // Any failure except a client error may be specific to this node.
    return pass.isReadConfirmed || (failure instanceof Refusal && failure.status < 500) ? SERVE : ACTIVE_NODE;
  }
  return failure instanceof SharedWrite && mayForward(pass)
    ? toPerformancePrimary(pass.core.nodeState())
    : SERVE;
}

/**
 * Builds the result with which a worker hands a request to the main thread, which repeats neither the request line nor the rate
 * limit count.
 */
export function handOver(
  { id }: Request,
  isAudited = false,
  rateHeaders?: HandedOver['rateHeaders'],
): HttpResult {
  return { status: 421, headers: {}, body: EMPTY, handedOver: { id, isAudited, rateHeaders } };
}

function needsMainThread({ phase, caller }: Pass, failure: unknown): boolean {
  if (phase === 'committed') return false;
  if (failure instanceof NeedsWriter) return true;
  // The main thread has the link to the performance primary.
  if (failure instanceof SharedWrite || failure instanceof IdentityWrite) return true;
  // The main thread records the damage, and may know a node that has the entry intact.
  if (failure instanceof DamagedData && phase === 'no-effect') return true;
  // The tenant is over its share of this worker. Connections are not spread evenly over the workers, so only the main thread
  // refuses for that reason.
  if (failure instanceof OverShare) return true;
  // A wrong credential counts towards a lockout, and a refusal takes a use of its token. Neither may be lost to a conflict.
  return (
    failure instanceof WrongCredentials || (failure instanceof Refusal && (caller?.token.numUses ?? 0) > 0)
  );
}

/**
 * Whether a request that turned out to write shared data may still be sent to the performance primary: its endpoint allows that,
 * it was not forwarded already, and it has had no effect here.
 */
function mayForward(pass: Pass): boolean {
  const { placement, forwarding, intent, intended } = pass;
  if (forwarding !== undefined || (placement !== 'forward' && placement !== 'serve')) return false;
  // A plugin requests forwarding in its response. The token use is spent by then, and is not spent again.
  if (pass.target.delegate && pass.phase === 'reaching') return true;
  return (
    !hasEffect(pass) ||
    (handlerOf(pass).externalSteps?.isReadOnly === true && intent === undefined && !intended)
  );
}
