/** The doctor's view of the backups: their state on the node that takes them, and access to the files on every other. Pure. */

import { type BackupRow, NODE_ACCESS_TEXT, OF_ORIGINAL_TEXT } from '@holdfast/api/backup';
import { BACKUPS } from '@holdfast/api/checks';
import type { NodeCheck } from '@holdfast/api/doctor/report';
import { utc } from '@holdfast/api/time';
import type { Schedule } from './schedule.ts';
import { SHARE_DESTINATION, windowCheck } from './window-report.ts';

/** A backup is overdue after two intervals plus this margin, in which a large one may still be running. */
const OVERDUE_MARGIN_MS = 15 * 60_000;

export const NO_BACKUP: NodeCheck = BACKUPS.warn(
  'No backup is configured. Replication also copies a deletion.',
  'Schedule a backup to a destination that all nodes share.',
);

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
  const reason = Number.isNaN(last)
    ? 'No backup has finished yet.'
    : `The backup has all writes up to ${utc(last)}.`;
  return now - last <= 2 * (increment_interval || interval) + OVERDUE_MARGIN_MS
    ? BACKUPS.of(name).go(reason)
    : BACKUPS.of(name).warn(
        `The next backup is overdue. ${reason}`,
        'Run "holdfast operator dr backup status".',
      );
}

/** Checks that a node that takes no backups can read the files. That node is the first in `recovery_window.nodes`. */
export function accessCheck({ name, url, of_original, recovery_window }: BackupRow): NodeCheck {
  if (of_original)
    return BACKUPS.of(name).warn(OF_ORIGINAL_TEXT, 'To back up the copy, use another destination.');
  const access = recovery_window?.nodes[0]?.access ?? 'unknown';
  if (access === 'unknown')
    return BACKUPS.of(name).unknown(
      'The node knows of no backup file to look for.',
      'Run the doctor again after the first backup.',
    );
  const reason = `At ${url}, the node ${NODE_ACCESS_TEXT[access]}.`;
  return access === 'ok' ? BACKUPS.of(name).go(reason) : BACKUPS.of(name).warn(reason, SHARE_DESTINATION);
}
