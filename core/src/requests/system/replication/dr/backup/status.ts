/** How recent the backups and their proofs are. */
import { sysBackupStatus } from '@holdfast/api/endpoints/sys-backup';
import { systemRoute } from '../../../../kernel/core.ts';

export const backupStatusRoute = systemRoute(sysBackupStatus, {
  read: async ({ core }) => ({ data: await core.backups.status() }),
});
