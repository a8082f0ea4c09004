/** The events of the cluster itself. They are in the root namespace, and policies grant them on the path that shows the same facts. */
import type { Notice } from '../../../replication/operations/history/history.ts';
import type { ReplicationKind } from '../../../replication/skeleton/kind.ts';

export type ClusterEvent = { readonly type: string; readonly metadata: Readonly<Record<string, string>> };

const BACKUP = 'backup-';

/** Event names that differ from the replication history, which keeps its released spelling. */
const RENAMED: Readonly<Record<string, string>> = {
  'primary-heard': 'primary-connected',
  'primary-silent': 'primary-disconnected',
  'secondary-silent': 'secondary-disconnected',
};

/** Converts an entry of the replication history to a backup event or a replication event. */
export function eventFromHistory(replication: ReplicationKind, notice: Notice): ClusterEvent {
  return notice.kind.startsWith(BACKUP)
    ? clusterEvent('backup', 'sys/replication/dr/backup/status', {
        ...notice,
        kind: notice.kind.slice(BACKUP.length),
      })
    : clusterEvent(`replication/${replication}`, `sys/replication/${replication}/status`, {
        ...notice,
        kind: RENAMED[notice.kind] ?? notice.kind,
      });
}

/** Builds an event about this node, such as a seal or a step-down. */
export function nodeEvent(kind: string, text: string): ClusterEvent {
  return clusterEvent('node', 'sys/leader', { kind, level: 'info', text });
}

function clusterEvent(family: string, path: string, { kind, level, text, details }: Notice): ClusterEvent {
  return {
    type: `${family}/${kind}`,
    metadata: { ...details, level, message: text, modified: 'false', operation: kind, path, data_path: path },
  };
}
