import { sysReplicationDrDoctor } from '@holdfast/api/endpoints/sys-replication-safety';
import { systemRoute } from '../../../kernel/core.ts';
import { connectOptions } from '../connect-options.ts';

export const replicationDrDoctorRoute = systemRoute(sysReplicationDrDoctor, {
  update: ({ core, fields }) =>
    core.replication.doctor('dr', {
      ...connectOptions(fields, fields.token),
      primaryClusterAddr: fields.primary_cluster_addr,
    }),
});
