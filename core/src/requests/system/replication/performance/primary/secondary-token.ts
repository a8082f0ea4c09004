import { sysReplicationPerformancePrimarySecondaryToken } from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';
import { tokenOptions } from '../../token-options.ts';

export const performancePrimarySecondaryTokenRoutes = systemRoutes(
  sysReplicationPerformancePrimarySecondaryToken,
  {
    update: (context) =>
      context.core.replication.performance.secondaryToken(context.tx, tokenOptions(context)),
  },
);
