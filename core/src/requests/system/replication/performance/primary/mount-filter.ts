import {
  sysReplicationPerformancePrimaryMountFilter,
  sysReplicationPerformancePrimaryMountFilters,
} from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';
import { filterHandlers, listFilters } from '../filter-handlers.ts';

export const performancePrimaryMountFilterRoutes = [
  ...systemRoutes(sysReplicationPerformancePrimaryMountFilters, { list: listFilters }),
  ...systemRoutes(
    sysReplicationPerformancePrimaryMountFilter,
    filterHandlers({ allow: 'whitelist', deny: 'blacklist' }),
  ),
];
