import { sysReplicationDrSecondaryPromote } from '@holdfast/api/endpoints/sys-replication';
import { systemRoute } from '../../../../kernel/core.ts';
import { orderedBy } from '../workflow.ts';

export const replicationDrSecondaryPromoteRoute = systemRoute(sysReplicationDrSecondaryPromote, {
  update: ({ core, fields, caller, request }) =>
    core.replication.promote({
      primaryClusterAddr: fields.primary_cluster_addr,
      force: fields.force,
      orderedBy: orderedBy({ caller, request }),
    }),
});
