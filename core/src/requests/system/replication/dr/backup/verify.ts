/** Starts the proof of a backup. */
import { sysBackupVerify } from '@holdfast/api/endpoints/sys-backup';
import { parseMoment } from '../../../../../backup/moment.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const backupVerifyRoute = systemRoute(sysBackupVerify, {
  update: async ({ core, fields }) => {
    const schedule = core.backups.schedule(fields.name);
    await schedule.verifyNow(parseMoment(fields.time));
    return { data: schedule.row() };
  },
});
