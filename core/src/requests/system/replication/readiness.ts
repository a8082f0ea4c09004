import {
  sysReplicationDrReadiness,
  sysReplicationDrVerdict,
} from '@holdfast/api/endpoints/sys-replication-failover';
import {
  sysReplicationPerformanceReadiness,
  sysReplicationPerformanceVerdict,
} from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoutes } from '../../kernel/core.ts';
import { statusHandler } from './status.ts';

export const readinessRoutes = [
  ...systemRoutes([sysReplicationDrReadiness, sysReplicationDrVerdict], {
    read: statusHandler((replication) => replication.readiness()),
  }),
  ...systemRoutes([sysReplicationPerformanceReadiness, sysReplicationPerformanceVerdict], {
    read: statusHandler(({ performanceMonitor }) => performanceMonitor.readiness()),
  }),
];
