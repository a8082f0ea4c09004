/** Loads a snapshot beside the live data, shows it, and unloads it. */
import { sysSnapshotLoad, sysSnapshotLoadId } from '@holdfast/api/endpoints/sys-snapshot-load';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { uploadOf } from './restore-from.ts';

export const snapshotLoadRoute = systemRoute(sysSnapshotLoad, {
  update: async ({ core, request }) => ({
    data: await core.backups.loaded.upload(uploadOf(request), Number(request.headers['content-length']) || 0),
  }),
  list: async ({ core }) => {
    const key_info = Object.fromEntries(core.backups.loaded.list().map((one) => [one.snapshot_id, one]));
    return { data: { keys: Object.keys(key_info), key_info } };
  },
});

export const snapshotLoadIdRoute = systemRoute(sysSnapshotLoadId, {
  read: async ({ core, fields }) => ({ data: core.backups.loaded.status(fields.snapshot_id) }),
  delete: async ({ core, fields }) => {
    await core.backups.loaded.unload(fields.snapshot_id, fields.force);
    return NO_CONTENT;
  },
});
