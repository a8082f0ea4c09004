import { sysReplicationDrVerdict } from '@holdfast/api/endpoints/sys-replication-failover';
import { sysReplicationPerformanceVerdict } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../kernel/core.ts';
import { shows } from './status.ts';

export const verdictRoutes = [
  systemRoute(sysReplicationDrVerdict, { read: shows((replication) => replication.readiness()) }),
  systemRoute(sysReplicationPerformanceVerdict, {
    read: shows(({ performanceMonitor }) => performanceMonitor.readiness()),
  }),
];
