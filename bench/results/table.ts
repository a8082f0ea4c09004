/** Results as a table in Markdown. */
import { machineText } from '../rig/machine.ts';
import { checkTarget, type Figure, formatValue, median, ratiosOf } from './figure.ts';
import { type Result, titleOf } from './file.ts';

const HEAD = ['', 'median (least–most)', 'beside', 'ratio', 'target'];

export function tableOf(results: readonly Result[]): string {
  const rows = results.flatMap((result) => [
    [`**${titleOf(result)}**`],
    ...result.figures.map(cellsOf),
    ...(result.failure === undefined ? [] : [[`FAILED: ${result.failure.split('\n')[0]}`]]),
  ]);
  const line = (cells: readonly string[]): string =>
    `| ${HEAD.map((_, column) => (cells[column] ?? '').replaceAll('|', '\\|')).join(' | ')} |`;
  const origins = results.map(
    ({ machine, commit, at }) =>
      `${machineText(machine)}; commit ${commit.replace(/(?<=^\w{7})\w{33}/, '')}, ${at.slice(0, 10)}.`,
  );
  const table = [line(HEAD), line(HEAD.map(() => '---')), ...rows.map(line)];
  return [...table, '', ...results.flatMap(missesOf), ...new Set(origins)].join('\n');
}

/** Lists the missed targets, which are easy to overlook in a long table. */
function missesOf({ name, figures }: Result): readonly string[] {
  return figures.flatMap((figure) => {
    const verdict = checkTarget(figure);
    if (verdict === undefined || verdict.met) return [];
    const unit = verdict.target.of === 'ratio' ? `× ${figure.beside?.name}` : ` ${figure.unit}`;
    return `Missed: ${name} › ${figure.name}: ${formatValue(median(verdict.judged))}${unit}, not ${verdict.wanted}.`;
  });
}

export function cellsOf(figure: Figure): readonly string[] {
  const { name, unit, samples, beside } = figure;
  const verdict = checkTarget(figure);
  return [
    name,
    spread(samples, ` ${unit}`),
    beside === undefined ? '' : `${beside.name}: ${formatValue(median(beside.samples))} ${unit}`,
    spread(ratiosOf(figure), '×'),
    verdict === undefined ? '' : `${verdict.wanted}: ${verdict.met ? 'met' : 'missed'}`,
  ];
}

function spread(values: readonly number[], unit: string): string {
  if (values.length === 0) return '';
  const [least, most] = [Math.min(...values), Math.max(...values)].map(formatValue);
  return `${formatValue(median(values))}${unit}${least === most ? '' : ` (${least}–${most})`}`;
}
