import type { BackupStatus } from '@holdfast/api/backup';
import { sysBackupStatus } from '@holdfast/api/endpoints/sys-backup';
import { usePollWhile, useTypedRead } from '../../api/use-typed-read.ts';

/** The API path prefix of the backup endpoints. */
export const BACKUP_PATH = 'sys/replication/dr/backup/';
export const BACKUP_CRUMBS = [{ to: '/backups', label: 'Backups' }] as const;

/** Reads the backup status every 30 s. It polls faster while `isAwaited` is set, a task is running, or a first backup is pending. */
export function useBackups(isAwaited = false) {
  const reading = useTypedRead<BackupStatus>(sysBackupStatus, {}, { everyMs: 30_000 });
  const isBusy = reading.data?.backups.some(
    (row) => row.running !== null || (row.last_backup === '' && row.last_error === ''),
  );
  usePollWhile(isAwaited || isBusy === true, reading);
  return reading;
}
