/** The JSON file of results. Several runs add to one file, and a run replaces only the figures that it measured again. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Step } from '../plan.ts';
import type { Machine } from '../rig/machine.ts';
import type { Figure } from './figure.ts';

export type Result = Step & {
  readonly commit: string;
  readonly at: string;
  readonly tookS: number;
  readonly machine: Machine;
  /** After a failure, the figures that were reported before it. */
  readonly figures: readonly Figure[];
  readonly failure?: string;
};

const FORMAT = 'holdfast-bench 1';

/** Returns a title that identifies the measurement. It omits rounds and seconds, which affect only precision. */
export function titleOf({ name, sizes }: Step): string {
  const told = Object.entries(sizes)
    .filter(([size]) => size !== 'rounds' && size !== 'seconds')
    .map(([size, count]) => `${count.toLocaleString('en-US')} ${size === 'rate' ? 'writes/s' : size}`);
  return [name, ...told].join(', ');
}

export function readResults(file: string): readonly Result[] {
  if (!existsSync(file)) return [];
  try {
    const { format, results } = JSON.parse(readFileSync(file, 'utf8'));
    if (format === FORMAT && Array.isArray(results)) return results;
  } catch {
    // Reported below, like JSON of the wrong shape.
  }
  throw new Error(`${file} is no file of results: name another with --json`);
}

/** New figures take the place of those with the same title and name. The others keep their own commit and machine. */
export function addResult(file: string, result: Result): void {
  const names = new Set(result.figures.map(({ name }) => name));
  const same = (old: Result): boolean => titleOf(old) === titleOf(result);
  const before = readResults(file);
  const place = before.findLastIndex(same);
  const results = before.toSpliced(place === -1 ? before.length : place + 1, 0, result).flatMap((old) => {
    if (old === result || !same(old)) return [old];
    const figures = old.figures.filter(({ name }) => !names.has(name));
    const { failure: _outdated, ...rest } = old;
    return figures.length === 0 ? [] : [{ ...rest, figures }];
  });
  const short = (_: string, value: unknown) =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(5)) : value;
  writeAtomically(file, `${JSON.stringify({ format: FORMAT, results }, short, 2)}\n`);
}

/** Replaces a file atomically: an interruption leaves the old file or the new one. */
export function writeAtomically(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(`${file}.new`, text);
  renameSync(`${file}.new`, file);
}
