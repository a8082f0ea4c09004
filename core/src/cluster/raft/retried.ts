import type { Env, Signal } from '../../base/env.ts';
import { FailureLog } from '../../base/failure-log.ts';
import { withTracker } from '../../base/jobs.ts';
import { orAborted } from '../../base/scope.ts';

const RETRY_MS = 200;
/** Failures within this time are expected, because an election or a start may take that long, ms. */
const QUIET_MS = 5000;

/** Repeats `work` until it succeeds, or `signal` is aborted. Until then it is listed as the job `name`. */
export function retryUntilSuccess<T>(
  env: Env,
  name: string,
  message: string,
  signal: Signal,
  work: () => Promise<T>,
): Promise<T> {
  const problem = new FailureLog(env.clock, env.log.named('raft'));
  return withTracker(env, name, signal, async (track) => {
    for (const since = env.clock.monotonic(); ; await env.timers.sleep(RETRY_MS, signal)) {
      try {
        return await orAborted(track(work), signal);
      } catch (error) {
        if (signal.aborted) throw signal.reason;
        if (env.clock.monotonic() - since >= QUIET_MS) problem.failed('warn', message, error);
      }
    }
  });
}
