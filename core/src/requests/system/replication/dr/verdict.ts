import { sysReplicationDrVerdict } from '@holdfast/api/endpoints/sys-replication-failover';
import { systemRoute } from '../../../kernel/core.ts';
import { checkListener } from '../status.ts';

export const replicationDrVerdictRoute = systemRoute(sysReplicationDrVerdict, {
  async read(context) {
    checkListener(context);
    return { data: await context.core.replication.readiness() };
  },
});
