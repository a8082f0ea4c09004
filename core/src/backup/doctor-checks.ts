/** The doctor's view of the backups: their state on the node that takes them, and access to the files on every other. Pure. */

import type { BackupRow } from '@holdfast/api/backup';
import { BACKUPS, passed } from '@holdfast/api/checks';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import { lastBackupText } from '../replication/operations/findings/failover.ts';
import { finding } from '../replication/operations/findings/table.ts';
import type { Schedule } from './schedule.ts';
import { windowCheck } from './window-report.ts';

/** A backup is overdue after two intervals plus this margin, in which a large one may still be running. */
const OVERDUE_MARGIN_MS = 15 * 60_000;

export const NO_BACKUP: NodeCheck = finding('no-backup');

/** Checks a backup on the node that takes it. Warns if it has a problem or is overdue. */
export function scheduleCheck(
  row: BackupRow,
  schedule: Pick<Schedule, 'settings' | 'problem'>,
  now: number,
): NodeCheck {
  const { name, recovery_window: window } = row;
  const check = window && windowCheck(name, window, schedule.problem());
  if (check !== undefined && check.state !== 'go') return { ...check, name: 'backups' };
  const { increment_interval, interval } = schedule.settings;
  const last = Date.parse(row.last_backup);
  return now - last <= 2 * (increment_interval || interval) + OVERDUE_MARGIN_MS
    ? BACKUPS.of(name).go(lastBackupText(last))
    : finding('backup-overdue', { name, last });
}

/** Checks that a node that takes no backups can read the files. That node is the first in `recovery_window.nodes`. */
export function accessCheck({ name, url, of_original, recovery_window }: BackupRow): NodeCheck {
  if (of_original) return finding('backup-of-original', { name });
  const access = recovery_window?.nodes[0]?.access ?? 'unknown';
  if (access === 'unknown') return finding('backup-access-unknown', { name });
  const notShared = finding('backup-not-shared', { name, url, access });
  return access === 'ok' ? passed(notShared) : notShared;
}
