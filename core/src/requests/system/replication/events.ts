/** The endpoints that list the latest events in the history of DR and of performance replication. */
import { sysReplicationDrEvents } from '@holdfast/api/endpoints/sys-replication-history';
import { sysReplicationPerformanceEvents } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import type { Events } from '@holdfast/api/history';
import { badRequest } from '../../../base/refusal.ts';
import { rfc3339 } from '../../../base/time.ts';
import type { Response } from '../../../model/logical/request.ts';
import type { ClusterHistory } from '../../../replication/operations/history/history.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { checkListener } from './status.ts';

type Call = Pick<SystemContext<typeof sysReplicationDrEvents>, 'core' | 'request' | 'fields'>;

async function listEvents(context: Call, history: ClusterHistory): Promise<Response> {
  await checkListener(context);
  const { limit } = context.fields;
  if (limit < 1) throw badRequest('limit must be 1 or more');
  const events = (await history.events()).slice(-limit);
  return {
    data: { events: events.map((event) => ({ ...event, time: rfc3339(event.time) })) } satisfies Events,
  };
}

export const eventsRoutes = [
  systemRoute(sysReplicationDrEvents, { read: (call) => listEvents(call, call.core.replication.history) }),
  systemRoute(sysReplicationPerformanceEvents, {
    read: (call) => listEvents(call, call.core.replication.performanceMonitor.history),
  }),
];
