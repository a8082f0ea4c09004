/** sys/storage/raft/snapshot-force: restores an uploaded snapshot with `force`, which a snapshot of Vault or OpenBao needs. */
import { sysStorageRaftSnapshotForce } from '@holdfast/api/endpoints/sys-storage-raft';
import { systemRoute } from '../../../kernel/core.ts';
import { restoreFrom } from './restore-from.ts';

export const storageRaftSnapshotForceRoute = systemRoute(sysStorageRaftSnapshotForce, {
  update: ({ core, request, caller, fields }) =>
    restoreFrom(
      { core, request, caller },
      {
        force: true,
        keepsKeys: 'keep_keys' in request.query,
        revivesCredentials: fields.revive_credentials,
        replacesOriginal: fields.replace_original,
      },
    ),
});
