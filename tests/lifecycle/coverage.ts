/** Which ordered pairs of steps have run on which shape. The file has one JSON line for each run, and only grows. */
import { appendFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { impossiblePairs, pairOf, pairsIn } from './plan.ts';
import type { Shape } from './shapes.ts';
import { STEPS } from './steps.ts';

export type Entry = {
  readonly shape: string;
  readonly seed: number;
  /** The steps that were completed, each with the checks after it. */
  readonly steps: readonly string[];
  readonly passed: boolean;
};

export function record(file: string, entry: Entry): void {
  mkdirSync(dirname(file), { recursive: true });
  appendFileSync(file, `${JSON.stringify(entry)}\n`);
}

export function entriesIn(file: string, shapes: readonly Shape[]): readonly Entry[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : [];
  return lines
    .map((line): Entry => JSON.parse(line))
    .filter((entry) => shapes.some(({ name }) => name === entry.shape));
}

/** A pair counts only if its run passed the final check. */
export function coveredBy(entries: readonly Entry[]): ReadonlySet<string> {
  return new Set(entries.filter(({ passed }) => passed).flatMap(({ steps }) => pairsIn(steps)));
}

export function totals(shape: Shape, entries: readonly Entry[]): string {
  const impossible = impossiblePairs(shape);
  const possible = STEPS.length ** 2 - impossible.size;
  const covered = [...coveredBy(entries)].filter((pair) => !impossible.has(pair));
  const names = new Set([shape.name, ...entries.map((entry) => entry.shape)]);
  const passed = entries.filter((entry) => entry.passed).length;
  return `${[...names].join(' + ')}: ${covered.length} of ${possible} possible pairs; ${passed} of ${entries.length} runs passed`;
}

/** A row for each first step and a column for each second one, then the reasons of the impossible pairs. */
export function matrix(shape: Shape, entries: readonly Entry[]): string {
  const [covered, impossible] = [coveredBy(entries), impossiblePairs(shape)];
  const ran = new Set(entries.flatMap(({ steps }) => pairsIn(steps)));
  const mark = (pair: string) =>
    covered.has(pair) ? '#' : ran.has(pair) ? '+' : impossible.has(pair) ? '-' : '.';
  const row = (title: string, cells: readonly string[]) =>
    title.padEnd(20) + cells.map((cell) => cell.padStart(3)).join('');
  const reasons = Map.groupBy(impossible.keys(), (pair) => impossible.get(pair));
  return [
    row(
      'first \\ second',
      STEPS.map((_, at) => `${at + 1}`),
    ),
    ...STEPS.map((first, at) =>
      row(
        `${`${at + 1}`.padStart(2)} ${first.name}`,
        STEPS.map((second) => mark(pairOf(first.name, second.name))),
      ),
    ),
    '# passed   + only in a run that failed later   . not run   - impossible',
    ...[...reasons].map(([why, pairs]) => `Impossible, because ${why}: ${pairs.join(', ')}`),
  ].join('\n');
}
