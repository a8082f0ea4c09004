import type { Env, Signal } from '../../base/env.ts';
import { FailureLog } from '../../base/failure-log.ts';
import { orAborted } from '../../base/scope.ts';

const RETRY_MS = 200;
/** An election or a start may take so long, and failures meanwhile are no news, ms. */
const QUIET_MS = 5000;

/** Repeats `work` until it succeeds, or `signal` is aborted. */
export async function retried<T>(
  env: Env,
  message: string,
  signal: Signal,
  work: () => Promise<T>,
): Promise<T> {
  const problem = new FailureLog(env.clock, env.log.named('raft'));
  for (const since = env.clock.monotonic(); ; await env.timers.sleep(RETRY_MS, signal)) {
    try {
      return await orAborted(work(), signal);
    } catch (error) {
      if (signal.aborted) throw signal.reason;
      if (env.clock.monotonic() - since >= QUIET_MS) problem.failed('warn', message, error);
    }
  }
}
