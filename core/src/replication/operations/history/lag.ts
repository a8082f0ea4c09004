/** The highest lag for each minute and secondary. A row holds an hour, and the rows form a ring: nothing needs trimming. */

import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx, Tx } from '../../../storage/barrier/store.ts';

export type LagPoint = {
  /** The start of its step by the wall clock, ms since 1970. */
  readonly time: number;
  /** The secondary. The name is stored, and is part of the API. */
  readonly standby: string;
  /** Null when unknown. */
  readonly seconds: number | null;
  readonly records: number | null;
  /** False when the link was down at any moment of the step. */
  readonly connected: boolean;
};

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
export const LAG_HOURS_MAX = 48;

/** Below the history's prefix. */
const LAG_PREFIX = 'lag/';

export function stepOf(time: number, stepMs: number): number {
  return time - (time % stepMs);
}

/** Returns one point for each secondary and step, with the worst values in it. Duplicate points are harmless. */
export function worstBy(stepMs: number, points: readonly LagPoint[]): readonly LagPoint[] {
  const steps = new Map<string, LagPoint>();
  for (const point of points) {
    const time = stepOf(point.time, stepMs);
    const key = `${time} ${point.standby}`;
    const other = steps.get(key) ?? point;
    steps.set(key, {
      time,
      standby: point.standby,
      seconds: larger(point.seconds, other.seconds),
      records: larger(point.records, other.records),
      connected: point.connected && other.connected,
    });
  }
  return [...steps.values()].sort((a, b) => a.time - b.time);
}

/** The minutes of the hour that begins at `hour`, stored or not. */
export async function readHour(
  tx: ReadTx,
  hour: number,
  unsaved: readonly LagPoint[],
): Promise<readonly LagPoint[]> {
  const stored = (await getJson<readonly LagPoint[]>(tx, keyOf(hour))) ?? [];
  const points = [...stored, ...unsaved].filter(({ time }) => stepOf(time, HOUR_MS) === hour);
  return worstBy(MINUTE_MS, points);
}

export async function saveLag(tx: Tx, unsaved: readonly LagPoint[]): Promise<void> {
  for (const hour of new Set(unsaved.map(({ time }) => stepOf(time, HOUR_MS)))) {
    putJson(tx, keyOf(hour), await readHour(tx, hour, unsaved));
  }
}

/** The storage key of an hour. The longest window touches one more hour than it lasts. */
function keyOf(hour: number): string {
  return `${LAG_PREFIX}${(hour / HOUR_MS) % (LAG_HOURS_MAX + 1)}`;
}

function larger(one: number | null, other: number | null): number | null {
  return one === null || other === null ? (one ?? other) : Math.max(one, other);
}
