/**
 * Drains a node before a planned stop or role change: lets calls to external systems finish, and holds or refuses client requests
 * meanwhile (docs/decisions/0161-plugin-calls-finish.md). The gate admits client requests, and the role is what the node runs
 * while it serves.
 */

import type { Env } from '../base/env.ts';
import { CALLS_DRAIN_MS_MAX, REQUESTS_DRAIN_MS_MAX } from '../base/limits.ts';
import { createScope, withDeadline } from '../base/scope.ts';
import type { Drain } from '../model/ha/drain.ts';
import type { Gate } from '../requests/kernel/routing/gate.ts';
import type { ActiveRole } from './role.ts';

export type DrainDeps = {
  readonly env: Env;
  readonly gate: Gate;
  /** Undefined unless the node has an active role that can still store something. */
  readonly role: ActiveRole | undefined;
};

/**
 * How long clients are held for the calls that began during a stop. After that they are served again, until those calls have
 * ended.
 */
const HOLD_MS = 2000;
/** Interval between two checks of whether new requests must be refused. */
const REFUSAL_POLL_MS = 100;

/** Waits for the external calls of the active role, then runs `stop`. */
export async function drain<T>(deps: DrainDeps, stop: () => Promise<T>, options: Drain): Promise<T> {
  const { env, gate, role } = deps;
  const { closesAtOnce, refusal, announce, waitsForRequests } = options;
  const held = <R>(work: () => Promise<R>) =>
    holding(deps, waitsForRequests ? REQUESTS_DRAIN_MS_MAX : 0, work);
  const limit = env.clock.monotonic() + CALLS_DRAIN_MS_MAX;
  const undo = [role?.calls.pause()];
  try {
    if (role && !role.calls.isIdle) {
      if (refusal) undo.push(refuseWhenDue(deps, refusal));
      // Clients are served while a slow call ends.
      if (!closesAtOnce && gate.refusesAs === undefined && !role.calls.isClosed)
        await role.calls.finish(limit);
    }
    if (announce) await announce();
    if (role === undefined || role.calls.isClosed || (role.calls.isIdle && !waitsForRequests)) {
      undo.push(role?.calls.close());
      const { settling } = role?.calls ?? {};
      if (settling) await settling;
      return await (waitsForRequests || settling ? held(stop) : stop());
    }
    const { calls, serving } = role;
    const end = Math.max(limit, env.clock.monotonic() + REQUESTS_DRAIN_MS_MAX);
    const stopped = await held(async () => {
      undo.push(calls.close());
      const settled = calls.settle(end, () => serving.mounts.plugins.closeSessions(end));
      await withDeadline(env.timers, HOLD_MS, '', () => settled).catch(() => undefined);
      return calls.settling ? undefined : { value: await stop() };
    });
    if (stopped) return stopped.value;
    await calls.settling;
    return await holding(deps, 0, stop);
  } finally {
    for (const step of undo) step?.();
  }
}

/** Refuses new requests as soon as `isDue` is true, until the returned function is called. */
function refuseWhenDue({ env, gate }: DrainDeps, { as, isDue }: NonNullable<Drain['refusal']>): () => void {
  if (isDue === undefined || isDue()) return gate.refuse(as);
  const watch = createScope();
  watch.run(
    async (signal) => {
      while (!isDue()) await env.timers.sleep(REFUSAL_POLL_MS, signal);
      if (!signal.aborted) signal.addEventListener('abort', gate.refuse(as));
    },
    (failure) =>
      env.log.named('core').write('error', 'failed to refuse requests', { reason: String(failure) }),
  );
  return () => void watch.end();
}

/** Holds new requests, and waits up to `ms` for those that have begun. */
function holding<T>({ env, gate }: DrainDeps, ms: number, work: () => Promise<T>): Promise<T> {
  const wait = createScope();
  const timeout = env.timers.sleep(ms, wait.signal).catch(() => undefined);
  return gate.drained(timeout, work).finally(() => wait.end());
}
