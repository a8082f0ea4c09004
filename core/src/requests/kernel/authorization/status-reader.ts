/**
 * Decides who may see the status fields that a hardened listener hides from anonymous callers. Invariant: a token that cannot be
 * checked reveals nothing.
 */

import { Refusal, sealedRefusal } from '../../../base/refusal.ts';
import { withDeadline } from '../../../base/scope.ts';
import type { Request } from '../../../model/logical/request.ts';
import { STALE_STORE } from '../../../storage/ledger/member/view.ts';
import type { Core } from '../core.ts';

/** Time limit for the token check: a node must report its health even while its storage hangs. */
const CHECK_MS_MAX = 1000;

/** Whether the request has a valid token. Throws Refusal 503 if this node cannot check it. */
export async function hasValidToken(core: Core, request: Request): Promise<boolean> {
  try {
    return await checkToken(core, request);
  } catch (failure) {
    // Status requests do not wait for a role change. One that replaces the data makes tokens unreadable until it has loaded the new keys.
    const change = core.roleChange?.();
    if (change === undefined) throw failure;
    await change;
    return checkToken(core, request);
  }
}

async function checkToken(core: Core, { token, remoteAddress }: Request): Promise<boolean> {
  const state = core.nodeState();
  if (!token || state === 'uninitialized') return false;
  if (state === 'sealed') throw sealedRefusal();
  // The token may have been revoked since.
  if (state === 'standby' && core.barrier.ledger.member?.isStale()) throw new Refusal(503, STALE_STORE);
  return core.replication.mayReadStatus({ token, remoteAddress, memory: core.memory });
}

/** The fields that the listener's `redact_*` settings hide from this caller. */
export async function redactedFields(core: Core, request: Request): Promise<readonly string[]> {
  const names = request.listener.redacted ?? [];
  if (names.length === 0 || !request.token || core.ha.database.isUnreachable()) return names;
  const isValid = await withDeadline(core.env.timers, CHECK_MS_MAX, 'the token check took too long', () =>
    hasValidToken(core, request),
  ).catch(() => false);
  return isValid ? [] : names;
}
