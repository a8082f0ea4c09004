import { sysReplicationDrSafetySuspend } from '@holdfast/api/endpoints/sys-replication-safety';
import { systemRoute } from '../../../../kernel/core.ts';
import { showSafety } from '../safety.ts';

export const replicationDrSafetySuspendRoute = systemRoute(sysReplicationDrSafetySuspend, {
  async update({ core }) {
    await core.replication.guard.suspend();
    return showSafety(core);
  },
});
