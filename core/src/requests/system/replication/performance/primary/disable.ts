import { sysReplicationPerformancePrimaryDisable } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performancePrimaryDisableRoutes = systemRoutes(sysReplicationPerformancePrimaryDisable, {
  update: ({ core }) => core.replication.performance.disable('primary'),
});
