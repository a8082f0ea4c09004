import { sysReplicationPerformanceSecondaryDynamicFilter } from '@holdfast/api/endpoints/sys-replication-performance';
import { badRequest } from '../../../../../base/refusal.ts';
import { heldMounts } from '../../../../../model/mounts/mount-set.ts';
import { secondaryOf } from '../../../../../replication/performance/commands/secondary.ts';
import { dynamicFilter } from '../../../../../replication/performance/filters/filters.ts';
import { PERFORMANCE_TEXT } from '../../../../../replication/performance/texts.ts';
import { systemRoutes } from '../../../../kernel/core.ts';

export const performanceSecondaryDynamicFilterRoutes = systemRoutes(
  sysReplicationPerformanceSecondaryDynamicFilter,
  {
    async read({ core, tx, fields }) {
      const id = secondaryOf(core.replication.performance.roles).row.link?.secondaryId;
      if (id !== undefined && id !== fields.id) throw badRequest(PERFORMANCE_TEXT.otherSecondaryId(id));
      return { data: await dynamicFilter(core, tx, await heldMounts(tx)) };
    },
  },
);
