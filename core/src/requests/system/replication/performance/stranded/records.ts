import { sysReplicationPerformanceStrandedRecords } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../../kernel/core.ts';
import { exportSet } from '../../dr/stranded/records.ts';

export const performanceStrandedRecordsRoute = systemRoute(sysReplicationPerformanceStrandedRecords, {
  read: ({ core, fields }) => exportSet(core, fields.id, fields.from, fields.limit),
});
