import { sysReplicationPerformancePrimaryRevokeSecondary } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performancePrimaryRevokeSecondaryRoutes = systemRoutes(
  sysReplicationPerformancePrimaryRevokeSecondary,
  {
    update: ({ core, tx, fields }) => core.replication.performance.revokeSecondary(tx, fields.id),
  },
);
