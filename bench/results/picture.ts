/** Results as an SVG picture: each figure that has a target, by the factor that it is better or worse than that. */
import { machineText } from '../rig/machine.ts';
import { checkTarget, type Figure, formatValue, median } from './figure.ts';
import { type Result, titleOf } from './file.ts';

const WIDTH = 960;
const ROW = 22;
const TOP = 76;
const COLUMN = { name: 20, value: 470, wanted: 486, target: 760 };
/** The axis is logarithmic: pixels of a factor of two, and how many of them it has on each side. */
const DOUBLING = 52;
const DOUBLINGS = 3;
/** Blue and orange differ for colour-blind readers too. */
const COLOUR = { met: '#1f6fb2', missed: '#d9730d', ink: '#1f2328', faint: '#656d76', grid: '#e1e4e8' };

export function pictureOf(results: readonly Result[]): string {
  const rows = [...Map.groupBy(results, titleOf)].flatMap(([title, same]) => {
    const bars = same.flatMap(({ figures }) => figures).flatMap(rowOf);
    return bars.length === 0 ? [] : [text(COLUMN.name, 2, title, 'font-weight="bold"'), ...bars];
  });
  if (rows.length === 0) throw new Error('no result has a target, so there is nothing to draw');
  const bottom = TOP + (rows.length - 0.5) * ROW;
  const notes = [
    `Bars end at the median, lines span the rounds. The axis is logarithmic and ends at ${2 ** DOUBLINGS} times.`,
    ...new Set(results.map(({ machine }) => machineText(machine))),
  ];
  const height = bottom + 22 + notes.length * 16;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="${COLOUR.ink}">`,
    '<title>Holdfast against its targets</title>',
    '<rect width="100%" height="100%" rx="6" fill="#fff"/>',
    text(COLUMN.name, 32, 'Holdfast against its targets', 'font-size="17" font-weight="bold"'),
    ...axis(bottom),
    ...rows.map((row, index) => `<g transform="translate(0 ${TOP + index * ROW})">${row}</g>`),
    ...notes.map((note, index) => faint(COLUMN.name, bottom + 24 + index * 16, note, 'font-size="11"')),
    '</svg>\n',
  ].join('\n');
}

function axis(bottom: number): readonly string[] {
  const marks = Array.from({ length: 2 * DOUBLINGS + 1 }, (_, index) => index - DOUBLINGS);
  return [
    faint(COLUMN.value, 54, 'measured', 'text-anchor="end"'),
    faint(COLUMN.wanted, 54, 'target'),
    text(COLUMN.target - 30, 32, '← worse', `text-anchor="end" fill="${COLOUR.missed}"`),
    text(COLUMN.target + 30, 32, 'better →', `fill="${COLOUR.met}"`),
    ...marks.flatMap((mark) => {
      const x = COLUMN.target + mark * DOUBLING;
      return [
        faint(x, 54, mark === 0 ? 'target' : `${2 ** Math.abs(mark)}×`, 'text-anchor="middle"'),
        `<path d="M${x} 62V${bottom}" stroke="${mark === 0 ? COLOUR.ink : COLOUR.grid}"/>`,
      ];
    }),
  ];
}

function rowOf(figure: Figure): readonly string[] {
  const verdict = checkTarget(figure);
  if (verdict === undefined) return [];
  const { target, judged, met, wanted } = verdict;
  const xOf = (value: number): number => {
    const better = Math.log2(Math.max(0, value) / target.bound) * (target.is === 'at least' ? 1 : -1);
    return Math.round(COLUMN.target + DOUBLING * Math.max(-DOUBLINGS, Math.min(DOUBLINGS, better)));
  };
  const unit = target.of === 'ratio' ? `× ${figure.beside?.name}` : ` ${figure.unit}`;
  const parts = [
    text(COLUMN.name + 14, 0, figure.name),
    text(COLUMN.value, 0, `${formatValue(median(judged))}${unit}`, 'text-anchor="end"'),
    faint(COLUMN.wanted, 0, wanted),
    `<path d="M${COLUMN.target} -4H${xOf(median(judged))}" stroke-width="14" stroke="${met ? COLOUR.met : COLOUR.missed}"/>`,
    `<path d="M${xOf(Math.min(...judged))} -4H${xOf(Math.max(...judged))}" stroke-width="2" stroke="${COLOUR.ink}"/>`,
  ];
  return [parts.join('')];
}

function text(x: number, y: number, words: string, attributes = ''): string {
  return `<text x="${x}" y="${y}" ${attributes}>${words.replaceAll('&', '&amp;').replaceAll('<', '&lt;')}</text>`;
}

function faint(x: number, y: number, words: string, attributes = ''): string {
  return text(x, y, words, `fill="${COLOUR.faint}" ${attributes}`);
}
