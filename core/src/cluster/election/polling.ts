/** How often a node polls the state of its cluster, and how it logs that it cannot. */
import type { Env } from '../../base/env.ts';
import { FailureLog } from '../../base/failure-log.ts';
import { LEASE_TRY_MS_MAX, LEASE_TRY_MS_MIN, NODE_ECHO_MS } from '../../base/limits.ts';
import type { DatabaseMonitor } from './database-monitor.ts';

export type ReadFailures = { failed(error: unknown): void; succeeded(): void };

/**
 * Returns the pause before the next poll. It has jitter, so that the nodes do not request the lease in lockstep. `knownMs`
 * overrides it.
 */
export function pollPauseMs({ entropy }: Env, knownMs?: number): number {
  const [random = 0] = entropy.bytes(1);
  return knownMs ?? LEASE_TRY_MS_MIN + Math.round(((LEASE_TRY_MS_MAX - LEASE_TRY_MS_MIN) * random) / 255);
}

/** Returns a rate-limited log of failures to read the cluster state. */
export function readFailures(env: Env, database: DatabaseMonitor): ReadFailures {
  const log = new FailureLog(env.clock, env.log.named('core'), NODE_ECHO_MS);
  return {
    failed(error) {
      // The monitor logs a database outage itself.
      if (!database.isFailing()) log.failed('warn', 'failed to read the cluster state; retrying', error);
    },
    succeeded: () => log.succeeded('the cluster state is readable again'),
  };
}
