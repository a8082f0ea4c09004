/** The summary as text. No label is one of the tables' keys, for which scripts search. */
import { type Summary, servingLine } from '@holdfast/api/summary/summarize';
import { wrap } from '../../../../output/wrap.ts';

const INDENT = 12;
/** So that the summary fits on one screen. */
const OTHERS_MAX = 4;

export function summaryText(summary: Summary, program: string, isDetailed: boolean): string {
  const [first, ...others] = summary.problems;
  const shown = isDetailed ? others : others.slice(0, OTHERS_MAX);
  const more = others.length - shown.length;
  const command = first?.next.command;
  const rows: Readonly<Record<string, readonly string[]>> = {
    Health: [summary.health.toUpperCase()],
    Serving: [servingLine(summary)],
    Sites: summary.sites,
    Problem: wrapped(first?.text ?? 'None found.'),
    'At risk': first ? wrapped(first.risk) : [],
    'Next step': [...wrapped(first?.next.text ?? 'None.'), ...(command ? [`${program} ${command}`] : [])],
    Runbook: first ? [first.runbook + (first.runbook.startsWith('/') ? ' on any node that is up' : '')] : [],
    Also: [
      ...shown.flatMap(({ text }) => wrapped(text)),
      ...(more > 0 ? [`${more} more, which -detailed lists.`] : []),
    ],
    Unchecked: summary.unchecked.flatMap(wrapped),
    Note: summary.notes.flatMap(wrapped),
  };
  return Object.entries(rows)
    .flatMap(([label, lines]) =>
      // Other servers wrote parts of these lines.
      lines.map((line, at) => (at === 0 ? `${label}:` : '').padEnd(INDENT) + line.replace(/\p{Cc}/gu, ' ')),
    )
    .join('\n');
}

function wrapped(text: string): readonly string[] {
  return wrap(text, INDENT)
    .split('\n')
    .map((line) => line.trim());
}
