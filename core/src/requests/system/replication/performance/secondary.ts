/** The commands of a performance secondary. */

import {
  sysReplicationPerformanceSecondaryDisable,
  sysReplicationPerformanceSecondaryDynamicFilter,
  sysReplicationPerformanceSecondaryEnable,
  sysReplicationPerformanceSecondaryGeneratePublicKey,
  sysReplicationPerformanceSecondaryPromote,
  sysReplicationPerformanceSecondaryUpdatePrimary,
} from '@holdfast/api/endpoints/sys-replication-performance';
import { badRequest } from '../../../../base/refusal.ts';
import { heldMounts } from '../../../../model/mounts/mount-set.ts';
import { disable } from '../../../../replication/performance/commands/disable.ts';
import {
  enableSecondary,
  generatePublicKey,
  requireSecondary,
  updatePrimary,
} from '../../../../replication/performance/commands/secondary.ts';
import { dynamicFilter } from '../../../../replication/performance/filters/filters.ts';
import { PERFORMANCE_TEXT } from '../../../../replication/performance/texts.ts';
import { systemRoutes } from '../../../kernel/core.ts';
import { connectOptions } from '../connect-options.ts';

export const performanceSecondaryRoutes = [
  ...systemRoutes(sysReplicationPerformanceSecondaryDisable, {
    update: ({ core }) => disable(core.replication.performance.roles, 'secondary'),
  }),
  ...systemRoutes(sysReplicationPerformanceSecondaryDynamicFilter, {
    async read({ core, tx, fields }) {
      const id = requireSecondary(core.replication.performance.roles).row.link?.secondaryId;
      if (id !== undefined && id !== fields.id) throw badRequest(PERFORMANCE_TEXT.otherSecondaryId(id));
      return { data: await dynamicFilter(core, tx, await heldMounts(tx)) };
    },
  }),
  ...systemRoutes(sysReplicationPerformanceSecondaryEnable, {
    update: ({ core, fields }) =>
      enableSecondary(core.replication.performance.roles, connectOptions(fields, fields.token)),
  }),
  ...systemRoutes(sysReplicationPerformanceSecondaryGeneratePublicKey, {
    update: ({ core }) => generatePublicKey(core.replication.performance.roles),
  }),
  ...systemRoutes(sysReplicationPerformanceSecondaryPromote, {
    update: ({ core, fields }) =>
      core.replication.performanceMonitor.promote({
        primaryClusterAddr: fields.primary_cluster_addr,
        force: fields.force,
      }),
  }),
  ...systemRoutes(sysReplicationPerformanceSecondaryUpdatePrimary, {
    update: ({ core, fields }) =>
      updatePrimary(core.replication.performance.roles, {
        ...connectOptions(fields, fields.token),
        addresses: fields.update_primary_addrs,
      }),
  }),
];
