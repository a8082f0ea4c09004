import {
  sysReplicationDrReadiness,
  sysReplicationDrVerdict,
} from '@holdfast/api/endpoints/sys-replication-failover';
import {
  sysReplicationPerformanceReadiness,
  sysReplicationPerformanceVerdict,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoutes } from '../../kernel/core.ts';
import { shows } from './status.ts';

export const readinessRoutes = [
  ...systemRoutes([sysReplicationDrReadiness, sysReplicationDrVerdict], {
    read: shows((replication) => replication.readiness()),
  }),
  ...systemRoutes([sysReplicationPerformanceReadiness, sysReplicationPerformanceVerdict], {
    read: shows(({ performanceMonitor }) => performanceMonitor.readiness()),
  }),
];
