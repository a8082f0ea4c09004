/** Loads a file of a backup beside the live data. */
import { sysSnapshotAutoLoad } from '@holdfast/api/endpoints/sys-snapshot-load';
import { systemRoute } from '../../../../kernel/core.ts';

export const snapshotAutoLoadRoute = systemRoute(sysSnapshotAutoLoad, {
  update: async ({ core, fields }) => ({ data: await core.backups.loadFile(fields.name, fields.url) }),
});
