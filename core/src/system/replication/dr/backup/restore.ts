/** Brings this cluster to a moment of a backup. */
import { sysBackupRestore } from '@holdfast/api/endpoints/sys-backup';
import { badRequest } from '../../../../base/refusal.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const backupRestoreRoute = systemRoute(sysBackupRestore, {
  update: async ({ core, fields, request }) => {
    // Other paths warn. Here a misspelt or misplaced `dry_run` or `time` would replace the data.
    const unknown = Object.keys(request.body).find((name) => !Object.hasOwn(sysBackupRestore.fields, name));
    if (unknown !== undefined) throw badRequest(`a restore has no parameter ${unknown.slice(0, 64)}`);
    if (Object.keys(request.query).length > 0)
      throw badRequest('a restore takes its parameters in the body, not in the URL');
    return { data: await core.backups.restore(fields, (behind) => core.seal.seal(behind)) };
  },
});
