/** The endpoints that return the replication lag of each secondary over a time window. */
import { sysReplicationDrLag } from '@holdfast/api/endpoints/sys-replication-history';
import { sysReplicationPerformanceLag } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import type { Lag } from '@holdfast/api/history';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ClusterHistory } from '../../../replication/operations/history/history.ts';
import { HOUR_MS, LAG_HOURS_MAX, MINUTE_MS } from '../../../replication/operations/history/lag.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { checkListener } from './status.ts';

const STEPS_MAX = 120;
const STEPS_MS = [1, 2, 3, 5, 10, 15, 30].map((minutes) => minutes * MINUTE_MS);

type Call = Pick<SystemContext<typeof sysReplicationDrLag>, 'core' | 'request' | 'fields' | 'env'>;

async function showLag(context: Call, history: ClusterHistory): Promise<Response> {
  await checkListener(context);
  const { window: windowMs = HOUR_MS } = context.fields;
  if (windowMs < MINUTE_MS || windowMs > LAG_HOURS_MAX * HOUR_MS) {
    throw badRequest(`window must be between 1m and ${LAG_HOURS_MAX}h`);
  }
  const stepMs = STEPS_MS.find((step) => windowMs / step <= STEPS_MAX) ?? HOUR_MS;
  const to = context.env.clock.now();
  const points = await history.lag(to - windowMs, to, stepMs);
  const standbys = [...Map.groupBy(points, ({ standby }) => standby)].map(([name, own]) => ({
    name,
    points: own.map(({ time, seconds, records, connected }) => ({
      time: rfc3339(time),
      lag_seconds: seconds,
      lag_records: records,
      connected,
    })),
  }));
  return {
    data: {
      from: rfc3339(to - windowMs),
      to: rfc3339(to),
      step_seconds: stepMs / 1000,
      standbys,
    } satisfies Lag,
  };
}

export const lagRoutes = [
  systemRoute(sysReplicationDrLag, { read: (call) => showLag(call, call.core.replication.history) }),
  systemRoute(sysReplicationPerformanceLag, {
    read: (call) => showLag(call, call.core.replication.performanceMonitor.history),
  }),
];
