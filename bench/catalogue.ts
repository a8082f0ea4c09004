/** Every measurement by its name, in groups. */
import type { Measurement } from './measurement.ts';
import { catchUp } from './measurements/catch-up.ts';
import { firstCopy } from './measurements/first-copy.ts';
import { lag } from './measurements/lag.ts';
import { memory } from './measurements/memory.ts';
import { start } from './measurements/start.ts';

const CATALOGUE: Readonly<Record<string, Readonly<Record<string, Measurement>>>> = {
  targets: { 'first-copy': firstCopy, 'catch-up': catchUp, lag, start, memory },
};

export const MEASUREMENTS: ReadonlyMap<string, Measurement> = new Map(
  Object.values(CATALOGUE).flatMap((members) => Object.entries(members)),
);

export const GROUPS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries(CATALOGUE).map(([group, members]) => [group, Object.keys(members)]),
);

export function listing(): string {
  const lines = ([name, { about, sizes }]: readonly [string, Measurement]): string => {
    const flags = Object.entries(sizes).map(([size, count]) => `--${size} ${count}`);
    return `  ${name.padEnd(14)}${about}\n${' '.repeat(16)}${flags.join(' ')}`;
  };
  return Object.entries(CATALOGUE)
    .map(([group, members]) => [group, ...Object.entries(members).map(lines)].join('\n'))
    .join('\n\n');
}
