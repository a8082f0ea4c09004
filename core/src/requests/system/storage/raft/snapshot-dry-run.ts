/** Reports what the restore of an uploaded Vault or OpenBao snapshot would convert, without changing anything. */
import { sysStorageRaftSnapshotDryRun } from '@holdfast/api/endpoints/sys-storage-raft';
import { systemRoute } from '../../../kernel/core.ts';
import { convertFrom } from './restore-from.ts';

export const storageRaftSnapshotDryRunRoute = systemRoute(sysStorageRaftSnapshotDryRun, {
  update: async ({ core, request, caller, fields }) => ({
    data: await convertFrom({ core, request, caller }, { isDryRun: true, keepsClosed: fields.keep_closed }),
  }),
});
