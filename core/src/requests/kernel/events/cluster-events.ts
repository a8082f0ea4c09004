/** The events of the cluster itself. They are in the root namespace, and policies grant them on the path that shows the same facts. */
import type { Notice } from '../../../replication/operations/history/history.ts';
import type { ReplicationKind } from '../../../replication/skeleton/kind.ts';

export type OwnEvent = { readonly type: string; readonly metadata: Readonly<Record<string, string>> };

const BACKUP = 'backup-';

/** The history keeps its released spelling of these. */
const RENAMED: Readonly<Record<string, string>> = {
  'primary-heard': 'primary-connected',
  'primary-silent': 'primary-disconnected',
  'secondary-silent': 'secondary-disconnected',
};

export function ofHistory(replication: ReplicationKind, notice: Notice): OwnEvent {
  return notice.kind.startsWith(BACKUP)
    ? ownEvent('backup', 'sys/replication/dr/backup/status', {
        ...notice,
        kind: notice.kind.slice(BACKUP.length),
      })
    : ownEvent(`replication/${replication}`, `sys/replication/${replication}/status`, {
        ...notice,
        kind: RENAMED[notice.kind] ?? notice.kind,
      });
}

export function ofNode(kind: string, text: string): OwnEvent {
  return ownEvent('node', 'sys/leader', { kind, level: 'info', text });
}

function ownEvent(family: string, path: string, { kind, level, text, details }: Notice): OwnEvent {
  return {
    type: `${family}/${kind}`,
    metadata: { ...details, level, message: text, modified: 'false', operation: kind, path, data_path: path },
  };
}
