import { sysReplicationPerformancePrimaryDynamicFilter } from '@holdfast/api/endpoints/sys-replication-performance';
import { heldMounts, intersection } from '../../../../../model/mounts/mount-set.ts';
import { dynamicFilter, mountsFor } from '../../../../../replication/performance/filters/filters.ts';
import { systemRoutes } from '../../../../kernel/core.ts';
import { checkFilterRequest } from '../filter-handlers.ts';

export const performancePrimaryDynamicFilterRoutes = systemRoutes(
  sysReplicationPerformancePrimaryDynamicFilter,
  {
    async read({ core, tx, fields }) {
      checkFilterRequest(core, fields.id);
      const sent = intersection(await mountsFor(tx, fields.id), await heldMounts(tx));
      return { data: await dynamicFilter(core, tx, sent) };
    },
  },
);
