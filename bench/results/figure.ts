/** One measured quantity with all its samples, and the statistics that table and picture show of it. */

export type Target = {
  readonly of: 'value' | 'ratio';
  readonly is: 'at least' | 'at most';
  readonly bound: number;
};

export type Figure = {
  readonly name: string;
  readonly unit: string;
  /** One for each round. */
  readonly samples: readonly number[];
  /** The other side, in the same rounds. */
  readonly beside?: { readonly name: string; readonly samples: readonly number[] } | undefined;
  readonly target?: Target | undefined;
};

export const atLeast = (bound: number, of: Target['of'] = 'value'): Target => ({ of, is: 'at least', bound });
export const atMost = (bound: number, of: Target['of'] = 'value'): Target => ({ of, is: 'at most', bound });

/** Returns the smallest value that `share` of all values do not exceed. */
export function percentile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.max(0, Math.ceil(values.length * share) - 1)] ?? Number.NaN;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (index: number): number => sorted[index] ?? Number.NaN;
  return (at((sorted.length - 1) >> 1) + at(sorted.length >> 1)) / 2;
}

export function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);
}

/** Returns the ratio of each round, so that a slow minute of the machine affects both sides alike. */
export function ratiosOf({ samples, beside }: Figure): readonly number[] {
  return samples.map((sample, round) => sample / (beside?.samples[round] ?? 0)).filter(Number.isFinite);
}

/** Returns the samples that the target applies to, and whether their median meets it. A ratio needs samples of the other side. */
export function checkTarget(figure: Figure) {
  const { target } = figure;
  const judged = target?.of === 'ratio' ? ratiosOf(figure) : figure.samples;
  if (target === undefined || judged.length === 0) return undefined;
  const met = target.is === 'at least' ? median(judged) >= target.bound : median(judged) <= target.bound;
  const wanted = `${target.is === 'at least' ? '≥' : '≤'} ${formatValue(target.bound)}`;
  return { target, judged, met, wanted: target.of === 'ratio' ? `${wanted}×` : `${wanted} ${figure.unit}` };
}

/** Formats a value with three significant digits. No measurement here is more precise. */
export function formatValue(value: number): string {
  return value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
}
