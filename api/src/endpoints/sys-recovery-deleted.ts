/** sys/recovery/deleted: deleted mounts and namespaces, with the time of each deletion. */
import { declareSys } from '../endpoint.ts';

export const sysRecoveryDeleted = declareSys({
  path: 'recovery/deleted',
  inNamespaces: true,
  synopsis: 'Lists recently disabled mounts and deleted namespaces.',
  description:
    'Lists the mounts and namespaces that were deleted in this namespace and its descendants, newest first, in "deleted". Each has its "id", "path", "type", "time", and "existed_at", the time to recover it from. A load of that time or ID has every write that was acknowledged before the deletion. The token needs read or recover on sys/mounts/PATH, sys/auth/PATH or sys/namespaces/NAME to see a deletion. No snapshot needs to be loaded.',
  fields: {
    snapshot_id: {
      type: 'string',
      default: '',
      uuid: true,
      description: 'Lists the deletions as of this loaded snapshot, to show what it lacks.',
    },
  },
  operations: { read: { summary: 'List recent deletions.', access: 'token' } },
});
