/** Brings this cluster to a moment of a backup. */
import { sysBackupRestore } from '@holdfast/api/endpoints/sys-backup';
import { systemRoute } from '../../../../kernel/core.ts';
import { checkExactParameters } from '../exact-parameters.ts';

export const backupRestoreRoute = systemRoute(sysBackupRestore, {
  update: async ({ core, fields, request }) => {
    checkExactParameters('a restore', sysBackupRestore, request);
    return { data: await core.backups.restore(fields, (behind) => core.seal.seal(behind)) };
  },
});
