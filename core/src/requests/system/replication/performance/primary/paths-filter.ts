import {
  sysReplicationPerformancePrimaryPathsFilter,
  sysReplicationPerformancePrimaryPathsFilters,
} from '@holdfast/api/endpoints/sys-replication-performance';
import { systemRoutes } from '../../../../kernel/core.ts';
import { filterHandlers, listFilters } from '../filter-handlers.ts';

export const performancePrimaryPathsFilterRoutes = [
  ...systemRoutes(sysReplicationPerformancePrimaryPathsFilters, { list: listFilters }),
  ...systemRoutes(
    sysReplicationPerformancePrimaryPathsFilter,
    filterHandlers({ allow: 'allow', deny: 'deny' }),
  ),
];
