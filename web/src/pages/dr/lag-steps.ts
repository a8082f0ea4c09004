/**
 * Converts the lag history to chart coordinates in a square of 100 by 100. A step is one interval of the history, with its lag.
 * Pure.
 */
import type { Lag, LagStep } from '@holdfast/api/history';

type LagUnit = 'lag_seconds' | 'lag_records';
type Window = Omit<Lag, 'standbys'>;

/** Returns the horizontal position and width of a step. */
export function spanOf(window: Window, { time }: LagStep): { readonly x: number; readonly width: number } {
  const from = Date.parse(window.from);
  const at = (ms: number): number =>
    Math.min(100, Math.max(0, (100 * (ms - from)) / (Date.parse(window.to) - from)));
  const x = at(Date.parse(time));
  return { x, width: at(Date.parse(time) + window.step_seconds * 1000) - x };
}

/**
 * Returns the points of a step chart, one string for each polyline. A step that is missing or unknown breaks the line: it never
 * shows as 0.
 */
export function stairsOf(
  window: Window,
  steps: readonly LagStep[],
  unit: LagUnit,
  top: number,
): readonly string[] {
  const lines: string[][] = [];
  let expected: number | undefined;
  for (const step of steps) {
    const amount = step[unit];
    if (amount === null) continue;
    if (Date.parse(step.time) !== expected) lines.push([]);
    expected = Date.parse(step.time) + window.step_seconds * 1000;
    const { x, width } = spanOf(window, step);
    lines
      .at(-1)
      ?.push(...[x, x + width].map((at) => `${+at.toFixed(2)},${+(100 * (1 - amount / top)).toFixed(2)}`));
  }
  return lines.map((line) => line.join(' '));
}
