/** The unit and the height of the axis of a lag chart. Pure. */
import { axisTop } from '../../cluster/lag.ts';
import type { Axis } from '../../components/plot-scale.ts';
import { countedText, durationText } from '../../components/time.ts';

export const LAG_UNITS = ['Seconds', 'WAL entries'] as const;
export type LagMeasure = (typeof LAG_UNITS)[number];

/** `most` is the largest lag, in seconds or WAL entries. `amountTop` is the top of the axis in the same unit. */
export function lagAxis(measure: LagMeasure, most: number): Axis & { readonly amountTop: number } {
  const [name, size] = measure === 'WAL entries' ? [measure, 1] : timeUnit(most);
  const top = axisTop(most / size);
  return { title: `Lag (${name})`, top, amountTop: top * size };
}

export function lagAmountText(measure: LagMeasure, amount: number): string {
  return measure === 'Seconds' ? durationText(amount) : countedText(amount, 'WAL entry', 'WAL entries');
}

function timeUnit(seconds: number): readonly [name: string, seconds: number] {
  if (seconds <= 200) return ['seconds', 1];
  return seconds <= 200 * 60 ? ['minutes', 60] : ['hours', 3600];
}
