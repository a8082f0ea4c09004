import { sysReplicationPerformanceEvents } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { listEvents } from '../dr/events.ts';

export const performanceEventsRoute = systemRoute(sysReplicationPerformanceEvents, {
  read: (context) => listEvents(context, context.core.replication.performanceMonitor.history),
});
