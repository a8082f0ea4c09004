import { sysReplicationPerformanceReindex } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';

export const performanceReindexRoute = systemRoute(sysReplicationPerformanceReindex, {
  update: ({ core, fields: { diff, force, skip_flush: skipFlush } }) =>
    core.replication.reindex({ diff, force, skipFlush }),
});
