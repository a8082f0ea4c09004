/** The background jobs of this node, for `sys/host-info` and the metrics. */
import type { Env } from '../../base/env.ts';
import type { JobStatus } from '../../base/jobs.ts';
import { Fault, Refusal } from '../../base/refusal.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';

const ERROR_LENGTH_MAX = 300;
const GAUGES = /^holdfast\.job\./;

export function jobStatuses(env: Env): readonly Json[] {
  return byName(env).map(([name, { running, failures, lastSuccess, lastError }]) => ({
    name,
    running: running > 0,
    consecutive_failures: failures,
    last_success_time: lastSuccess === undefined ? '' : rfc3339(lastSuccess),
    last_error_time: lastError === undefined ? '' : rfc3339(lastError.time),
    last_error: lastError === undefined ? '' : redacted(lastError.error),
  }));
}

export function gaugeJobs(env: Env): void {
  const { budget, clock, metrics } = env;
  metrics.gauge('holdfast.background.client_load', budget.load(clock.monotonic()));
  metrics.withdraw(GAUGES);
  for (const [name, { failures, lastSuccess }] of byName(env)) {
    metrics.gauge('holdfast.job.consecutive_failures', failures, { name });
    if (lastSuccess === undefined) continue;
    const ageMs = Math.max(0, clock.now() - lastSuccess);
    metrics.gauge('holdfast.job.success_age_seconds', Math.round(ageMs / 1000), { name });
  }
}

/** Of several jobs with one name, such as those of two backups, the one with the most failures counts. */
function byName({ jobs }: Env): readonly [string, Readonly<JobStatus>][] {
  const worstLast = [...jobs].sort((a, b) => a.failures - b.failures);
  const named = new Map(worstLast.map((job) => [job.name.toLowerCase().replace(/\W+/g, '-'), job]));
  return [...named].sort(([a], [b]) => (a < b ? -1 : 1));
}

/**
 * Returns the error text to show. Only messages that were written for users are shown: any other may quote its input, and a URL
 * may hold credentials.
 */
function redacted(error: unknown): string {
  if (!(error instanceof Fault || error instanceof Refusal)) return 'see the server log';
  return error.message.replace(/:\/\/(?:\S*@)?([^\s/?]*)\S*/g, '://$1').slice(0, ERROR_LENGTH_MAX);
}
