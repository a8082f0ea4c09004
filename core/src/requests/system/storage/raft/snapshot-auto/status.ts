/** The status of the last full backup, in Vault's format. */
import { sysSnapshotAutoStatus } from '@holdfast/api/endpoints/sys-backup';
import { systemRoute } from '../../../../kernel/core.ts';

export const snapshotAutoStatusRoute = systemRoute(sysSnapshotAutoStatus, {
  read: async ({ core, fields }) => ({ data: await core.backups.schedule(fields.name).snapshotStatus() }),
});
