/** How far each secondary was behind during the last minutes, remembered in the browser. Pure. */
import type { DrStatus } from './facts.ts';

export type LagSample = {
  /** Ms since the page was opened. */
  readonly at: number;
  readonly records: number | undefined;
  readonly seconds: number | undefined;
};

/** The key under which a secondary stores its own lag. It cannot collide with a secondary's ID. */
export const OWN_LAG = '';

/** Samples by secondary id (a map: ids are any text), or by `OWN_LAG`. */
export type LagHistory = ReadonlyMap<string, readonly LagSample[]>;

export const LAG_WINDOW_MS: number = 5 * 60_000;

/**
 * Adds the current samples to the history of the last minutes. A missed response or a missing secondary leaves a gap and discards
 * nothing; a role change resets the history.
 */
export function addLag(history: LagHistory, dr: DrStatus | undefined, at: number): LagHistory {
  const now = new Map(lagNow(dr));
  const isOfRole = (id: string): boolean =>
    dr === undefined ||
    (dr.mode === 'secondary' && id === OWN_LAG) ||
    (dr.mode === 'primary' && id !== OWN_LAG);
  const lines = new Map<string, readonly LagSample[]>();
  for (const id of new Set([...history.keys(), ...now.keys()])) {
    const previous = isOfRole(id) ? (history.get(id) ?? []) : [];
    const known = [...previous, { at, ...(now.get(id) ?? UNKNOWN) }];
    const line = known.filter((sample) => at - sample.at <= LAG_WINDOW_MS);
    if (line.some((sample) => sample.records !== undefined || sample.seconds !== undefined) || now.has(id)) {
      lines.set(id, line);
    }
  }
  return lines;
}

const UNKNOWN: Omit<LagSample, 'at'> = { records: undefined, seconds: undefined };

function lagNow(dr: DrStatus | undefined): readonly (readonly [string, Omit<LagSample, 'at'>])[] {
  if (dr === undefined) return [];
  if (dr.mode === 'secondary') {
    // The primary's writes since the last contact are unknown: the server reports the last count.
    const records = dr.connection_state === 'ready' ? dr.lag_records : undefined;
    return [[OWN_LAG, { records, seconds: dr.lag_seconds }]];
  }
  return dr.secondaries.map(({ node_id, lag_records, lag_unknown_since, silent_seconds }) => [
    node_id,
    { records: lag_unknown_since === undefined ? lag_records : undefined, seconds: silent_seconds },
  ]);
}

/**
 * Returns the points of a chart in a 100 by 100 square, newest at the right. A sample without a value breaks the line, so the
 * result is a list of lines.
 */
export function lagLines(
  samples: readonly LagSample[],
  value: 'records' | 'seconds',
  now: number,
  top: number,
): readonly string[] {
  const lines: string[][] = [[]];
  for (const sample of samples) {
    const amount = sample[value];
    if (amount === undefined) {
      if (lines.at(-1)?.length !== 0) lines.push([]);
      continue;
    }
    const x = 100 * (1 - (now - sample.at) / LAG_WINDOW_MS);
    const y = 100 * (1 - Math.min(1, amount / top));
    lines.at(-1)?.push(`${x.toFixed(2)},${y.toFixed(2)}`);
  }
  return lines.filter((line) => line.length > 0).map((line) => line.join(' '));
}

/** The smallest axis maximum, so that a small lag does not look large. */
const TOP_MIN = 10;

/** A round number at or above the largest amount, for the axis. */
export function axisTop(largest: number): number {
  const most = Math.max(TOP_MIN, largest);
  const power = 10 ** Math.floor(Math.log10(most));
  const step = [1, 2, 5, 10].find((factor) => factor * power >= most) ?? 10;
  return step * power;
}
