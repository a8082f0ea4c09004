import { sysReplicationPerformancePrimaryEnable } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performancePrimaryEnableRoutes = systemRoutes(sysReplicationPerformancePrimaryEnable, {
  update: ({ core, fields }) => core.replication.performance.enablePrimary(fields.primary_cluster_addr),
});
