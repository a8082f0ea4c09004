import { sysReplicationPerformanceSecondaryDisable } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performanceSecondaryDisableRoutes = systemRoutes(sysReplicationPerformanceSecondaryDisable, {
  update: ({ core }) => core.replication.performance.disable('secondary'),
});
