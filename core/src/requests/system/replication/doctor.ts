/** The doctor endpoints of DR and performance replication: they diagnose the connection from this cluster to a primary. */
import { sysReplicationPerformanceDoctor } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { sysReplicationDrDoctor } from '@holdfast/api/endpoints/sys-replication-safety';
import type { ReplicationKind } from '../../../replication/skeleton/kind.ts';
import { type SystemContext, systemRoute } from '../../kernel/core.ts';
import { connectOptions } from './connect-options.ts';

type Call = Pick<SystemContext<typeof sysReplicationPerformanceDoctor>, 'core' | 'fields'>;

function diagnose(mode: ReplicationKind, { core, fields }: Call) {
  const options = {
    ...connectOptions(fields, fields.token),
    primaryClusterAddr: fields.primary_cluster_addr,
  };
  return core.replication.doctor(mode, options);
}

export const doctorRoutes = [
  systemRoute(sysReplicationDrDoctor, { update: (call) => diagnose('dr', call) }),
  systemRoute(sysReplicationPerformanceDoctor, { update: (call) => diagnose('performance', call) }),
];
