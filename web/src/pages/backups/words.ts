/** The status labels and texts of backups. */
import type { BackupRow, BackupWindow, DestinationState, WindowWarning } from '@holdfast/api/backup';
import type { StatusLabel } from '../../cluster/labels.ts';
import { utcText } from '../../components/time.ts';

/** A restore test older than this says little about the current files, in ms. */
const RESTORE_TEST_AGE_MS_MAX: number = 8 * 86_400_000;

export const WINDOW_WARNINGS: Readonly<Record<WindowWarning['kind'], string>> = {
  shrunk: 'Recovery window shrank',
  nodes: 'Not readable on every node',
  keys: 'Needs the old key shares',
};

/** The worst status among the backups that run here. */
export function backupStatusLabel(all: readonly BackupRow[], now: number): StatusLabel {
  const rows = all.filter(({ of_original }) => !of_original);
  if (rows.length === 0) return { text: all.length === 0 ? 'None' : 'Not run on a copy', tone: 'warning' };
  const has = (state: DestinationState) => rows.some((row) => row.destination_state === state);
  if (has('incomplete')) return { text: 'Files missing', tone: 'danger' };
  if (has('unknown')) return { text: 'Unknown', tone: 'danger' };
  if (rows.some(({ proof }) => proof?.passed === false))
    return { text: 'Restore test failed', tone: 'danger' };
  if (rows.some((row) => row.last_error !== '')) return { text: 'Failing', tone: 'danger' };
  const [warning] = rows.flatMap((row) => row.recovery_window?.warnings ?? []);
  if (warning !== undefined) return { text: WINDOW_WARNINGS[warning.kind], tone: 'warning' };
  if (has('empty')) return { text: 'No backup yet', tone: 'warning' };
  if (rows.some((row) => row.last_verified === '')) return { text: 'Not verified yet', tone: 'warning' };
  const isOld = rows.some((row) => now - Date.parse(row.last_verified) > RESTORE_TEST_AGE_MS_MAX);
  return isOld ? { text: 'Restore test overdue', tone: 'warning' } : { text: 'Verified', tone: 'success' };
}

/** Formats one of the start times of a recovery window. */
export function recoveryStartText(from: string): string {
  if (from === '') return 'Nothing can be recovered';
  return from === 'unknown' ? from : `From ${utcText(from)}`;
}

export function windowsText(windows: readonly BackupWindow[]): string {
  return windows.map(({ from, to }) => [...new Set([from, to].map(utcText))].join(' to ')).join('; ');
}
