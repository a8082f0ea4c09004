/** Prints the status and report of an export. */
import type { ConversionFinding } from '@holdfast/api/conversion-report';
import type { ExportReport, ExportStatus } from '@holdfast/api/export-status';
import { printTree } from '../../../output/print.ts';
import { table } from '../../../output/table.ts';
import type { Terminal } from '../../../terminal.ts';
import { findingLines, more, printable, section } from '../raft/snapshot/conversion-report.ts';
import type { Verification } from './verification.ts';

export function printExport(terminal: Terminal, status: ExportStatus, verification?: Verification): void {
  const { report, message } = status;
  if (terminal.format !== 'table') {
    const { checks: _, ...shown } = report ?? {};
    printTree(terminal, JSON.parse(JSON.stringify({ ...status, report: report && shown, verification })));
    return;
  }
  terminal.output(
    [
      ...(report ? reportParagraphs(report) : []),
      ...(verification ? verificationParagraphs(verification) : []),
      `${message.charAt(0).toUpperCase()}${message.slice(1)}.`,
    ].join('\n\n'),
  );
}

function reportParagraphs(report: ExportReport): readonly string[] {
  const { exported, mounts, blockers, losses, warnings, logins, notes, omitted, preparations } = report;
  const rows = mounts.map((one) => [one.path, one.type, one.exported, one.lost].map(printable));
  return [
    table([['Path', 'Type', 'Exported', 'Lost'], ...rows]),
    ...section(
      'The export first writes these to the target, which needs their files or collectors on its hosts:',
      preparations.map(({ path }) => path),
    ),
    ...section('Differences:', notes.flatMap(findingLines)),
    ...section(
      'The target decides these differently, and may allow more. Review them, and accept that with -accept-warnings:',
      warnings.flatMap(findingLines),
    ),
    ...section('These clients must log in again:', logins.flatMap(findingLines)),
    ...section(
      'These do not return, or only in part. Correct them, or accept that with -partial:',
      losses.flatMap(findingLines),
    ),
    ...section(
      'These stop the export, because the target would grant more without them:',
      blockers.flatMap(findingLines),
    ),
    ...section('Not listed:', more(omitted)),
    `Items exported: ${exported}. Logins needed: ${countOf(logins)}. Warnings: ${countOf(warnings)}. Losses: ${countOf(losses)}. Blockers: ${countOf(blockers)}.`,
  ];
}

function verificationParagraphs({ compared, differences, unread }: Verification): readonly string[] {
  return [
    ...section('This cluster did not answer these reads, so they were not compared:', unread),
    ...section('The target answers these reads differently:', differences),
    `Reads compared: ${compared}. Differences: ${differences.length}.`,
  ];
}

function countOf(findings: readonly ConversionFinding[]): number {
  return findings.reduce((sum, { count }) => sum + count, 0);
}
