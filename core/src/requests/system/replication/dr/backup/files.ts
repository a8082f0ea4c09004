/** The files at the destination of a backup. */
import { sysBackupFiles } from '@holdfast/api/endpoints/sys-backup';
import { systemRoute } from '../../../../kernel/core.ts';

export const backupFilesRoute = systemRoute(sysBackupFiles, {
  update: async ({ core, fields }) => ({ data: await core.backups.files(fields) }),
});
