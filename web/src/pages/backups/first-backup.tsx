/** Follows a new schedule through its first backup and restore test. */
import type { BackupRow } from '@holdfast/api/backup';
import { sysBackupConfig } from '@holdfast/api/endpoints/sys-backup';
import { type ReadResult, useRead } from '../../api/use-read.ts';
import { usePollWhile } from '../../api/use-typed-read.ts';
import { Notice } from '../../components/page.tsx';

export function FirstBackup({ row, status }: { readonly row: BackupRow; readonly status: ReadResult }) {
  const isManual = useRead(sysBackupConfig, { name: row.name }).answer?.data['verify_interval'] === 0;
  // The backup's own card reports a failure.
  const hasFailed = row.last_error !== '' || row.proof?.passed === false;
  const isVerified = row.proof?.passed === true;
  usePollWhile(!hasFailed && !isVerified && !isManual, status);
  if (hasFailed) return null;
  if (isVerified) {
    return (
      <Notice tone="success" live title="The first backup was taken and verified.">
        Keep the unseal or recovery keys as long as the files, and in another place.
      </Notice>
    );
  }
  return (
    <Notice live title="The schedule is saved.">
      {row.last_backup === ''
        ? 'The server is taking the first full backup.'
        : `The first backup was taken. ${isManual ? 'Scheduled restore tests are disabled.' : 'Its restore test is next.'}`}
    </Notice>
  );
}
