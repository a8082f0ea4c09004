/**
 * Restores an uploaded Vault or OpenBao snapshot. With `keep_closed`, items that cannot be converted are stored as unusable,
 * instead of blocking the restore.
 */
import { sysStorageRaftSnapshotConvert } from '@holdfast/api/endpoints/sys-storage-raft';
import { NO_CONTENT } from '../../../../model/logical/request.ts';
import { systemRoute } from '../../../kernel/core.ts';
import { convertFrom } from './restore-from.ts';

export const storageRaftSnapshotConvertRoute = systemRoute(sysStorageRaftSnapshotConvert, {
  async update({ core, request, caller, fields }) {
    await convertFrom(
      { core, request, caller },
      {
        isDryRun: false,
        keepsClosed: fields.keep_closed,
        replacesOriginal: fields.replace_original,
      },
    );
    return NO_CONTENT;
  },
});
