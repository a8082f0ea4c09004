import { sysReplicationPerformanceSecondaryEnable } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';
import { connectOptions } from '../../connect-options.ts';

export const performanceSecondaryEnableRoutes = systemRoutes(sysReplicationPerformanceSecondaryEnable, {
  update: ({ core, fields }) =>
    core.replication.performance.enableSecondary(connectOptions(fields, fields.token)),
});
