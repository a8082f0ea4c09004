/** Maps times to positions on the axis of a chart, in percent of its width. Pure. */

/** A time range, in ms since 1970. */
export type TimeRange = { readonly from: number; readonly to: number };
/** `top` is in the unit that `title` names. */
export type Axis = { readonly title: string; readonly top: number };
export type Tick = { readonly x: number; readonly label: string };
export type MarkGroup<T> = { readonly x: number; readonly marks: readonly [T, ...T[]] };

/** As many labels as fit on a phone. */
const TICKS_MAX = 6;
const MINUTE_MS = 60_000;
const DAY_MS = 1440 * MINUTE_MS;
const TICK_STEPS_MS = [1, 5, 15, 30, 60, 120, 360, 720].map((minutes) => minutes * MINUTE_MS);
/** The width of a marker on a phone. */
const MARKS_APART_PERCENT_MIN = 7;

function percentOf({ from, to }: TimeRange, time: number): number {
  return +((100 * (time - from)) / (to - from)).toFixed(2);
}

/** Round times in UTC; midnight shows the date. */
export function timeTicks(range: TimeRange): readonly Tick[] {
  const step = TICK_STEPS_MS.find((ms) => (range.to - range.from) / ms <= TICKS_MAX) ?? DAY_MS;
  const ticks: Tick[] = [];
  for (let time = Math.ceil(range.from / step) * step; time <= range.to; time += step) {
    const date = new Date(time);
    const label =
      time % DAY_MS === 0
        ? date.toLocaleDateString('en-US', { month: 'short', day: 'numeric', timeZone: 'UTC' })
        : date.toISOString().slice(11, 16);
    ticks.push({ x: percentOf(range, time), label });
  }
  return ticks;
}

/**
 * Groups the marks (the events shown on a chart) within the range, oldest first. Marks that would overlap share the marker of the
 * first.
 */
export function groupMarks<T extends { readonly time: number }>(
  range: TimeRange,
  marks: readonly T[],
): readonly MarkGroup<T>[] {
  const groups: { x: number; marks: [T, ...T[]] }[] = [];
  for (const mark of marks.toSorted((a, b) => a.time - b.time)) {
    if (mark.time < range.from || mark.time > range.to) continue;
    const x = percentOf(range, mark.time);
    const last = groups.at(-1);
    if (last !== undefined && x - last.x < MARKS_APART_PERCENT_MIN) last.marks.push(mark);
    else groups.push({ x, marks: [mark] });
  }
  return groups;
}
