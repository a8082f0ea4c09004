/** Prints the status and report of a restore or dry run of a Vault or OpenBao snapshot. */
import type { ConversionFinding, ConversionReport } from '@holdfast/api/conversion-report';
import type { ConversionStatus } from '@holdfast/api/conversion-status';
import type { ExitCode } from '../../../../command.ts';
import { printTree } from '../../../../output/print.ts';
import { table } from '../../../../output/table.ts';
import type { Terminal } from '../../../../terminal.ts';

/**
 * Prints the report. The exit code is 2 after a failure, and if there are blockers, which are items that cannot be converted and
 * so stop the restore.
 */
export function printConversion(terminal: Terminal, status: ConversionStatus): ExitCode {
  const { state, message, report } = status;
  if (terminal.format !== 'table') printTree(terminal, status);
  else {
    const sentence = `${message.charAt(0).toUpperCase()}${message.slice(1)}.`;
    terminal.output([...(report ? reportParagraphs(report) : []), sentence].join('\n\n'));
  }
  return state === 'failed' || report?.blockers.length ? 2 : 0;
}

function reportParagraphs({
  converted,
  mounts,
  exclusions,
  notes,
  blockers,
  omitted,
  closed,
}: ConversionReport): readonly string[] {
  const rows = mounts.map((one) =>
    [one.path, one.type, one.converted, one.excluded, one.failed].map(printable),
  );
  const excluded = exclusions.map(({ path, count }) => (count === 0 ? `${path} (matches nothing)` : path));
  return [
    [table([['Path', 'Type', 'Converted', 'Excluded', 'Failed'], ...rows]), ...more(omitted.mounts)].join(
      '\n',
    ),
    ...section('Excluded:', excluded),
    ...section('Differences:', [...notes.flatMap(findingLines), ...more(omitted.notes)]),
    ...section(`Kept closed (${closed?.count}):`, closed?.findings.flatMap(findingLines) ?? []),
    ...section(
      'These stop the restore. Remove each from the source, keep it with -keep-closed, or accept its loss with -exclude=PATH:',
      [...blockers.flatMap(findingLines), ...more(omitted.blockers)],
    ),
    `Items converted: ${converted}. Blockers: ${blockers.reduce((sum, { count }) => sum + count, omitted.blockers)}.`,
  ];
}

/** Formats a finding: the paths that it concerns, then its text, indented. */
export function findingLines({ text, paths, count }: ConversionFinding): readonly string[] {
  return [...paths, ...more(count - paths.length), `    ${text}`];
}

/** Returns one paragraph with `lines` indented below `title`, or none without lines. */
export function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [[title, ...lines.map(printable)].join('\n  ')];
}

/** Returns the line "and N more", or none. */
export function more(count: number): readonly string[] {
  return count > 0 ? [`and ${count} more`] : [];
}

/** Escapes control characters, because the source's users chose the paths. */
export function printable(value: string | number): string {
  return String(value).replace(/\p{Cc}/gu, (character) => encodeURIComponent(character));
}
