import { sysReplicationPerformanceSecondaryPromote } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performanceSecondaryPromoteRoutes = systemRoutes(sysReplicationPerformanceSecondaryPromote, {
  update: ({ core, fields }) =>
    core.replication.performanceMonitor.promote({
      primaryClusterAddr: fields.primary_cluster_addr,
      force: fields.force,
    }),
});
