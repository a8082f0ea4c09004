/** sys/recovery: comparing a loaded snapshot with the live data, and recovering items from it. */
import { declareSys } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';

const SNAPSHOT_ID = {
  type: 'string',
  required: true,
  uuid: true,
  description: 'ID of a loaded snapshot.',
} as const;

/** These operations are never forwarded, because a snapshot is loaded on one cluster only. */
const LOCAL = { access: 'token', onPerformanceSecondary: 'local' } as const;

export const sysRecoveryChanges = declareSys({
  path: 'recovery/changes',
  inNamespaces: true,
  synopsis: 'Lists what has changed since a loaded snapshot.',
  description: `Lists API paths, without values, in this namespace and its descendants. A token sees the paths on which it has
"read" or "recover". Tokens and leases are not listed.`,
  fields: {
    snapshot_id: SNAPSHOT_ID,
    prefix: { type: 'string', default: '', description: 'Only paths that begin with this.' },
    limit: { type: 'int', default: 1000, description: 'Maximum number of changes per page.' },
    cursor: { type: 'string', default: '', description: 'The "next" of the previous page.' },
  },
  operations: { read: { summary: 'List the changes since a snapshot.', ...LOCAL } },
});

export const sysRecoveryRecover = declareSys({
  path: 'recovery/recover',
  inNamespaces: true,
  synopsis: 'Recovers an item, a folder, a mount or a namespace from a loaded snapshot.',
  description: `Each item needs the "recover" capability on its path. A mount or a namespace needs "recover" and "sudo" on its
path below sys/. Anything but one item needs a dry run first. While the state is "running", read sys/recovery/status.
"regains" names what grants access again, and "left_out" the differences that stay.`,
  fields: {
    snapshot_id: SNAPSHOT_ID,
    path: { type: 'string', required: true, description: 'What to recover. A folder ends in a slash.' },
    to: { type: 'string', default: '', description: 'A new name. By default it is recovered in place.' },
    dry_run: { type: 'bool', default: false, description: 'Show what would be done, and change nothing.' },
    missing_only: {
      type: 'bool',
      description:
        'Recover only what is missing, and overwrite nothing. The default is true for a folder, and for a mount or namespace that exists.',
    },
    revive_credentials: { type: 'bool', default: false, description: OVERRIDES.reviveLogins },
    plan_id: { type: 'string', default: '', uuid: true, description: 'The "id" of the dry run.' },
  },
  operations: { update: { summary: 'Start a recovery or its dry run.', ...LOCAL } },
});

export const sysRecoveryStatus = declareSys({
  path: 'recovery/status/{id}',
  inNamespaces: true,
  synopsis: 'Shows or cancels a recovery.',
  description: 'Only for the token or entity that started it. What a canceled recovery has completed stays.',
  fields: { id: { type: 'string', in: 'path', uuid: true, description: 'ID of the recovery or dry run.' } },
  operations: {
    read: { summary: 'Read the progress and the result.', ...LOCAL },
    delete: { summary: 'Cancel the recovery.', status: 204, ...LOCAL },
  },
});
