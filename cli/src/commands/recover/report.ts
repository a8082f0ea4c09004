/**
 * Formats the result of `recover` or of its dry run. An item *regains access* if the recovery brings back a credential or
 * permission that had been removed. An item is *left out* if it differs from the snapshot and the recovery does not undo that.
 */
import type { Deletion, Recovery, RecoveryItem } from '@holdfast/api/recovery';
import {
  firstOfSeries,
  isIncomplete,
  leftOut,
  leftOutCount,
  leftOutText,
  skippedCount,
  writtenCount,
} from '@holdfast/api/recovery-outcome';
import { utcOf } from '@holdfast/api/time';
import { table } from '../../output/table.ts';
import { hangingIndent } from '../operator/dr/responses.ts';
import { pathArguments } from './arguments.ts';

/** Lists the items that regain access, except those that the dry run `shown` has named already. Empty if none remains. */
export function regainsText(run: Recovery, shown?: Recovery): string {
  const rowsOf = (one?: Recovery) =>
    (one?.regains ?? []).map(({ path, kind, reason }) => [path, kind, reason]);
  const unlistedOf = (one?: Recovery) => (one?.regains_count ?? 0) - (one?.regains.length ?? 0);
  const known = new Set(rowsOf(shown).map(String));
  const rows = rowsOf(run).filter((row) => !known.has(String(row)));
  const list = listText(['Path', 'Kind', 'Reason'], rows, unlistedOf(run) - unlistedOf(shown));
  return list && `WARNING! These ${run.dry_run ? 'will regain' : 'have regained'} access:\n\n${list}`;
}

/**
 * Describes the outcome, except what regains access. `earlier` has the deletions inside the recovered namespaces that precede the
 * snapshot.
 */
export function outcomeText(program: string, run: Recovery, earlier: readonly Deletion[]): string {
  const left = leftOut(run).map(({ path, kind, cause, reason }) => [path, kind, cause, reason]);
  return paragraphs(
    itemsText(run),
    listText(['Left Out', 'Kind', 'Cause', 'Reason'], left, leftOutCount(run) - left.length),
    run.notes.map((note) => hangingIndent('Note: ', note)).join('\n'),
    earlierText(program, run, earlier),
    summaryOf(run, earlier),
  );
}

/**
 * Lists the mounts and namespaces that were deleted before the snapshot's time, with the command that recovers from an earlier
 * time; '' if there are none.
 */
export function earlierText(program: string, { path, to }: Recovery, earlier: readonly Deletion[]): string {
  const first = firstOfSeries(earlier);
  if (first === undefined) return '';
  const rows = earlier.map((one) => [one.path, one.type, utcOf(one.time), one.existed_at]);
  const paths = pathArguments(path, to || path);
  return paragraphs(
    'These were deleted earlier, so the snapshot does not have them:',
    table([['Path', 'Type', 'Deleted', 'Recover As Of'], ...rows]),
    `To recover ${path} as of before ${first.path} was deleted, run:\n${program} recover -time=${first.existed_at} ${paths}`,
    earlier.length > 1
      ? 'That lacks later writes to the other mounts. To keep them, recover each by its path instead.'
      : '',
  );
}

export function paragraphs(...texts: readonly string[]): string {
  return texts.filter(Boolean).join('\n\n');
}

function itemsText(run: Recovery): string {
  const items = run.items.filter(({ result }) => result !== 'same');
  const width = items.some(({ reason }) => reason !== '') ? 4 : 3;
  const cells = ({ path, to, kind, result, reason }: RecoveryItem) =>
    [to && to !== path ? `${path} -> ${to}` : path, kind, result, reason].slice(0, width);
  return listText(
    ['Path', 'Kind', 'Result', 'Reason'].slice(0, width),
    items.map(cells),
    writtenCount(run) + skippedCount(run) - items.length,
  );
}

function listText(header: readonly string[], rows: readonly (readonly string[])[], unlisted: number): string {
  return paragraphs(
    rows.length > 0 ? table([header, ...rows]) : '',
    unlisted > 0 ? `Items that are not listed: ${unlisted}.` : '',
  );
}

function summaryOf(run: Recovery, earlier: readonly Deletion[]): string {
  const { create, update } = run.counts;
  const target = run.to || run.path;
  if (writtenCount(run) === 0 && !isIncomplete(run))
    return `Nothing to recover: the snapshot would not change ${target}`;
  const rest = (skippedCount(run) > 0 ? `, ${skippedCount(run)} skipped.` : '.') + leftOutText(run);
  if (run.dry_run) return `Dry run: ${create} to create, ${update} to update${rest}`;
  const counts = `${create} created, ${update} updated${rest}`;
  if (isIncomplete(run)) return `Incomplete recovery of ${target}: ${counts}`;
  if (earlier.length > 0) return `Recovered ${target} without what was deleted earlier: ${counts}`;
  return `Success! Recovered ${target}: ${counts}`;
}
