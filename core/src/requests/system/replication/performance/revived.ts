import { sysReplicationPerformanceRevived } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { listRevived } from '../dr/revived.ts';

export const performanceRevivedRoute = systemRoute(sysReplicationPerformanceRevived, { read: listRevived });
