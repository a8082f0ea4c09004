/**
 * A gap in the files of a backup: a period that cannot be restored, because a file is missing or damaged. The functions here
 * format it for operators.
 */
import type { BackupGap } from '@holdfast/api/backup';
import { badRequest, type Refusal } from '../base/refusal.ts';
import { rfc3339 } from '../base/time.ts';
import { type BackupFile, indexOf, type Tip } from './file-name.ts';
import { formatMoment } from './moment.ts';

export type Gap = {
  /** The newest file before the gap that can be restored. */
  readonly before: BackupFile | undefined;
  /** The first and the last file that cannot be restored. */
  readonly first: BackupFile;
  readonly last: BackupFile;
};

export function gapText(gap: Gap): string {
  const { before, last } = gap;
  const span = `${before === undefined ? '' : `after ${rfc3339(before.time)} `}up to ${rfc3339(last.time)}`;
  return `the backup has a gap: ${causeOf(gap)}, so the writes ${span} cannot be restored`;
}

export function missingText({ to, time }: Tip): string {
  return `the files with the writes up to ${rfc3339(time)} (WAL entry ${indexOf(to)}) are missing`;
}

export function gapRefusal(gap: Gap): Refusal {
  return badRequest(gapText(gap) + partialRestoreHint(gap.before));
}

/** The hint at the end of a refusal: how to restore up to the last good file. */
export function partialRestoreHint(good: BackupFile | undefined): string {
  if (good === undefined) return '';
  return `. To restore the part before it, give the time ${rfc3339(good.time)} or the file ${good.name}`;
}

export function formatGap(gap: Gap): BackupGap {
  return {
    from: formatMoment(gap.before?.time),
    to: rfc3339(gap.last.time),
    last_file: gap.before?.name ?? '',
    next_file: gap.first.name,
    message: gapText(gap),
  };
}

function causeOf({ before, first }: Gap): string {
  if (first.isDamaged || first.from === undefined) return `${first.name} is truncated or damaged`;
  const needed = indexOf(first.from);
  if (before === undefined || indexOf(before.to) >= needed)
    return `the full backup that ${first.name} depends on is missing`;
  const lost = indexOf(before.to) + 1;
  const entries = lost === needed ? `WAL entry ${lost}` : `WAL entries ${lost} to ${needed}`;
  return `an incremental backup with ${entries} is missing between ${before.name} and ${first.name}`;
}
