import { sysReplicationPerformanceSecondaryGeneratePublicKey } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performanceSecondaryGeneratePublicKeyRoutes = systemRoutes(
  sysReplicationPerformanceSecondaryGeneratePublicKey,
  {
    update: ({ core }) => core.replication.performance.generatePublicKey(),
  },
);
