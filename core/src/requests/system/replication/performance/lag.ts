import { sysReplicationPerformanceLag } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { showLag } from '../dr/lag.ts';

export const performanceLagRoute = systemRoute(sysReplicationPerformanceLag, {
  read: (context) => showLag(context, context.core.replication.performanceMonitor.history),
});
