import { sysReplicationPerformanceDoctor } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { systemRoute } from '../../../kernel/core.ts';
import { connectOptions } from '../connect-options.ts';

export const performanceDoctorRoute = systemRoute(sysReplicationPerformanceDoctor, {
  update: ({ core, fields }) =>
    core.replication.doctor('performance', {
      ...connectOptions(fields, fields.token),
      primaryClusterAddr: fields.primary_cluster_addr,
    }),
});
