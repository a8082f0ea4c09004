/** sys/replication/dr/safety/resume: enforces the write lease and synchronous replication again after a suspension. */
import { sysReplicationDrSafetyResume } from '@holdfast/api/endpoints/sys-replication-safety';
import { systemRoute } from '../../../../kernel/core.ts';
import { showSafety } from '../safety.ts';

export const replicationDrSafetyResumeRoute = systemRoute(sysReplicationDrSafetyResume, {
  async update({ core }) {
    await core.replication.guard.resume();
    return showSafety(core);
  },
});
