/** Starts a backup out of turn. */
import { sysBackupRun } from '@holdfast/api/endpoints/sys-backup';
import { systemRoute } from '../../../../kernel/core.ts';

export const backupRunRoute = systemRoute(sysBackupRun, {
  update: async ({ core, fields }) => {
    const schedule = core.backups.schedule(fields.name);
    await schedule.runNow(fields.full);
    return { data: schedule.row() };
  },
});
