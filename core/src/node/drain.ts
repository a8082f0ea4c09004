/** The order of a planned stop: what it waits for before the role ends (docs/decisions/0161-plugin-calls-finish.md). */

import type { Env } from '../base/env.ts';
import { CALLS_DRAIN_MS_MAX, REQUESTS_DRAIN_MS_MAX } from '../base/limits.ts';
import { createScope } from '../base/scope.ts';
import type { Drain } from '../model/ha/drain.ts';
import type { Gate } from '../requests/kernel/routing/gate.ts';
import type { ActiveRole } from './role.ts';

export type DrainDeps = {
  readonly env: Env;
  readonly gate: Gate;
  /** Undefined unless the node has an active role that can still store something. */
  readonly role: ActiveRole | undefined;
};

export async function drain<T>(deps: DrainDeps, stop: () => Promise<T>, options: Drain): Promise<T> {
  const { env, role } = deps;
  const { holdsAtOnce, announce, waitsForRequests, isBrief } = options;
  if (role === undefined || role.calls.isClosed) {
    if (announce) await announce();
    return waitsForRequests ? holding(deps, REQUESTS_DRAIN_MS_MAX, stop) : stop();
  }
  const { calls, serving } = role;
  const limit = env.clock.monotonic() + CALLS_DRAIN_MS_MAX;
  return calls.stopping(async () => {
    // Clients are served while a slow call ends.
    if (!holdsAtOnce && !calls.isIdle) await calls.finish(limit);
    if (announce) await announce();
    if (calls.isIdle && !waitsForRequests) return calls.closed(stop);
    const end = Math.max(isBrief ? 0 : limit, env.clock.monotonic() + REQUESTS_DRAIN_MS_MAX);
    return holding(deps, waitsForRequests ? REQUESTS_DRAIN_MS_MAX : 0, () =>
      calls.closed(async () => {
        // A plugin ends the work of its own timers in its cleanup.
        if (await calls.finish(end)) await serving.mounts.plugins.closeSessions();
        await calls.recordStop();
        return stop();
      }),
    );
  });
}

/** Holds new requests, and waits up to `ms` for those that have begun. */
function holding<T>({ env, gate }: DrainDeps, ms: number, work: () => Promise<T>): Promise<T> {
  const wait = createScope();
  const timeout = env.timers.sleep(ms, wait.signal).catch(() => undefined);
  return gate.drained(timeout, work).finally(() => wait.end());
}
