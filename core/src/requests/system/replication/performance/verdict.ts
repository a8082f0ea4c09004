import { sysReplicationPerformanceVerdict } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

export const performanceVerdictRoute = systemRoute(sysReplicationPerformanceVerdict, {
  async read(context) {
    checkListener(context);
    return { data: await context.core.replication.performanceMonitor.readiness() };
  },
});
