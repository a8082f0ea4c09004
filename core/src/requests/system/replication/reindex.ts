import {
  sysReplicationDrReindex,
  sysReplicationDrSecondaryReindex,
  sysReplicationReindex,
} from '@holdfast/api/endpoints/sys-replication';
import { sysReplicationPerformanceReindex } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoutes } from '../../kernel/core.ts';

export const reindexRoutes = systemRoutes(
  [
    sysReplicationReindex,
    sysReplicationDrReindex,
    sysReplicationDrSecondaryReindex,
    sysReplicationPerformanceReindex,
  ],
  { update: ({ core, fields }) => core.replication.reindex(fields.force) },
);
