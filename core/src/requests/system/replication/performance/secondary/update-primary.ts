import { sysReplicationPerformanceSecondaryUpdatePrimary } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';
import { connectOptions } from '../../connect-options.ts';

export const performanceSecondaryUpdatePrimaryRoutes = systemRoutes(
  sysReplicationPerformanceSecondaryUpdatePrimary,
  {
    update: ({ core, fields }) =>
      core.replication.performance.updatePrimary({
        ...connectOptions(fields, fields.token),
        addresses: fields.update_primary_addrs,
      }),
  },
);
