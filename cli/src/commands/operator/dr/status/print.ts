/**
 * Formats the summary of `operator dr status` as text. Its labels differ from the keys of the status tables, because scripts
 * search for those.
 */
import { type Summary, servingLine } from '@holdfast/api/summary/summarize';
import { wrap } from '../../../../output/wrap.ts';

const INDENT = 12;
/** The lines of a terminal, without the prompt and a line for an error. */
const BRIEF_LINES_MAX = 21;
const OTHERS_MAX = { brief: 2, normal: 4, detailed: Number.POSITIVE_INFINITY };

export type Length = keyof typeof OTHERS_MAX;

/**
 * Formats the summary. The brief form leaves out problems that another one has caused, and then its last rows until it fits the
 * screen.
 */
export function summaryText(summary: Summary, program: string, length: Length): string {
  const [first, ...all] = summary.problems;
  const others = length === 'brief' ? all.filter(({ caused_by }) => caused_by === undefined) : all;
  const shown = others.slice(0, OTHERS_MAX[length]);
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
  const lines = Object.entries(rows).flatMap(([label, lines]) =>
    // Other servers wrote parts of these lines, so control characters are removed.
    lines.map((line, at) => (at === 0 ? `${label}:` : '').padEnd(INDENT) + line.replace(/\p{Cc}/gu, ' ')),
  );
  const answerEnd = lines.findIndex((line) => /^(?:Also|Unchecked|Note):/.test(line));
  if (length !== 'brief' || lines.length <= BRIEF_LINES_MAX || answerEnd < 0) return lines.join('\n');
  const kept = lines.slice(0, Math.max(answerEnd, BRIEF_LINES_MAX - 1));
  return [...kept, `${' '.repeat(INDENT)}… -detailed shows the rest.`].join('\n');
}

function wrapped(text: string): readonly string[] {
  return wrap(text, INDENT)
    .split('\n')
    .map((line) => line.trim());
}
