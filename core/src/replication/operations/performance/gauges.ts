/** The gauges of performance replication, from its status and readiness. */
import { PERFORMANCE_CHECK_NAMES, type PerformanceReadiness } from '@holdfast/api/performance-readiness';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import type { Metrics } from '../../../base/env.ts';
import { CHECK_STATES, worstOf } from '../readiness/check.ts';

/** The value of a gauge that is unknown, or does not apply to this role. */
const UNKNOWN = -1;

export function publishGauges(
  metrics: Metrics,
  status: PerformanceStatus,
  readiness: PerformanceReadiness | undefined,
): void {
  const primary = status.mode === 'primary' ? status : undefined;
  const secondary = status.mode === 'secondary' ? status : undefined;
  const member = primary ?? secondary;
  const connected = primary?.secondaries.filter(({ connection_status }) => connection_status === 'connected');
  metrics.gauge('vault.replication.wal.last_performance_wal', primary?.last_performance_wal ?? 0);
  if (secondary !== undefined)
    metrics.gauge('vault.replication.fsm.last_remote_wal', secondary.last_remote_wal);
  const values = {
    connected: secondary && Number(secondary.connection_state === 'ready'),
    lag_seconds: secondary?.lag_seconds,
    partial: secondary && Number(secondary.partial),
    fenced: member && Number(Boolean(secondary?.fenced)),
    known_secondaries: primary?.secondaries.length,
    connected_secondaries: connected?.length,
    stranded_sets: member?.stranded_sets,
    undecided_filters: primary && (primary.undecided_filters?.length ?? 0),
    purge_pending: member && !secondary?.partial ? Number(member.filter_purge === 'pending') : undefined,
    verdict: readiness && CHECK_STATES.indexOf(readiness.state),
  };
  for (const [name, value] of Object.entries(values))
    metrics.gauge(`vault.replication.performance.${name}`, value ?? UNKNOWN);
  for (const check of PERFORMANCE_CHECK_NAMES) {
    const found = readiness?.checks.filter(({ name }) => name === check) ?? [];
    const value = found.length === 0 ? UNKNOWN : CHECK_STATES.indexOf(worstOf(found));
    metrics.gauge('vault.replication.performance.check', value, { check });
  }
}
