import { sysReplicationPerformancePrimaryDemote } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performancePrimaryDemoteRoutes = systemRoutes(sysReplicationPerformancePrimaryDemote, {
  update: ({ core }) => core.replication.performance.demote(),
});
