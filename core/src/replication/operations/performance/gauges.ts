/** The gauges of performance replication, from its status and readiness. */

import { PERFORMANCE_CHECK_NAMES, type PerformanceReadiness } from '@holdfast/api/performance-readiness';
import type { PerformanceStatus } from '@holdfast/api/performance-status';
import type { Metrics } from '../../../base/env.ts';
import { publishChecks, publishValues } from '../gauges.ts';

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
  publishValues(metrics, 'performance', {
    connected: secondary && Number(secondary.connection_state === 'ready'),
    lag_seconds: secondary?.lag_seconds,
    partial: secondary && Number(secondary.partial),
    fenced: member && Number(Boolean(secondary?.fenced)),
    known_secondaries: primary?.secondaries.length,
    connected_secondaries: connected?.length,
    stranded_sets: member?.stranded_sets,
    undecided_filters: primary && (primary.undecided_filters?.length ?? 0),
    purge_pending: member && !secondary?.partial ? Number(member.filter_purge === 'pending') : undefined,
  });
  publishChecks(metrics, 'performance', PERFORMANCE_CHECK_NAMES, readiness?.checks);
}
