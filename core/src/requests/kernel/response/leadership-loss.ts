/** The errors that a client gets when this node loses leadership in the middle of a request. */
import { Fault, NotActive, Refusal } from '../../../base/refusal.ts';
import { isRead, type Request } from '../../../model/logical/request.ts';
import { DamagedData, FencedError } from '../../../storage/engine/engine.ts';
import { hasEffect, type Pass } from '../matrix/pass.ts';

const LOST_WRITING =
  'this node lost its place as the active node before it could respond; the request may have been carried out';
/** The text of a standby node that forwarded the read: to the client the two cases are the same. */
const LOST_READING = 'the active node went away before it responded: try again';

/** Thrown by a handler outside of a transaction, to have its request forwarded to the active node. */
export class ForActiveNode extends NotActive {}

/**
 * Replaces NotActive with an error for the client. NotActive makes the HTTP server forward the request to the active node, which
 * is wrong once it may have had an effect.
 */
export function outcomeUnknown(request: Request, failure: unknown): unknown {
  if (!(failure instanceof NotActive) || failure instanceof ForActiveNode) return failure;
  return isRead(request) ? new Refusal(503, LOST_READING) : new Refusal(502, LOST_WRITING);
}

/**
 * Returns the failure to report after checking leadership. A node that lost it has read stale data, so its errors are as
 * unreliable as its results. A commit with an old fencing token wrote nothing. A commit that failed in another way may be stored.
 */
export async function underLeadership(pass: Pass, failure: unknown): Promise<unknown> {
  const { core, request } = pass;
  if (pass.phase === 'committing' && failure instanceof Fault)
    return outcomeUnknown(request, core.ha.commitFailure(failure));
  if (failure instanceof DamagedData && core.ha.yieldToIntactNode?.())
    return hasEffect(pass) ? outcomeUnknown(request, new NotActive()) : new NotActive();
  const known = failure instanceof FencedError ? core.ha.commitFailure(failure) : failure;
  const confirmed = await core.ha.confirmLease()?.then(
    () => known,
    (notActive: unknown) => notActive,
  );
  return hasEffect(pass) ? outcomeUnknown(request, confirmed ?? known) : (confirmed ?? known);
}
