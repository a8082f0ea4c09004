/**
 * Compares the recovery window that a destination provides with the one that the cluster has recorded. Pure. A span is a period
 * of time, and a loss is a span that was restorable and no longer is. The files alone cannot show a loss: a destination that was
 * emptied looks healthy again after the next full backup.
 */
import type { WindowLossCause } from '@holdfast/api/backup';
import { isFarFuture } from '../base/steady-clock.ts';
import type { Catalog, Span } from './catalog.ts';
import type { Tip } from './file-name.ts';
import type { Settings } from './settings.ts';

export type Loss = Span & { readonly cause: WindowLossCause };

/**
 * The recovery window that the cluster expects. It changes with a full backup or a loss. An incremental backup changes nothing,
 * so an idle cluster stays idle.
 */
export type ExpectedWindow = {
  /** The times before `openFrom` that were restorable. */
  readonly spans: readonly Span[];
  /** Incremental backups must cover every time from this one on. */
  readonly openFrom: number | null;
  readonly losses: readonly Loss[];
};

export type Observation = {
  readonly catalog: Catalog;
  /** The names of files that failed their checks when they were read. */
  readonly corrupt: readonly string[];
  /** Whether incremental backups can continue the files. */
  readonly isContinued: boolean;
  /** What has changed since the window was recorded, and would explain a loss. */
  readonly change: WindowLossCause | undefined;
  readonly settings: Pick<Settings, 'retain' | 'interval' | 'increment_interval'>;
  readonly now: number;
};

export const NO_WINDOW: ExpectedWindow = { spans: [], openFrom: null, losses: [] };

/**
 * The most spans that are stored. Without incremental backups each full backup is a span. The oldest ones decide how far back the
 * window reaches.
 */
const SPANS_MAX = 1000;

/**
 * Returns the expected window after an observation, with any new losses. A loss remains until its files are back, or until
 * retention would have deleted them.
 */
export function reviewWindow(before: ExpectedWindow, seen: Observation): ExpectedWindow {
  const { catalog, settings, now } = seen;
  const isIncremental = settings.increment_interval > 0;
  const { spans, openFrom, losses } = isIncremental ? before : closeWindow(before);
  const covered = restorableSpans(catalog, seen.corrupt);
  const retainedFrom = catalog.fullBackups()[settings.retain - 1]?.time ?? 0;
  const retained = (some: readonly Span[]) => without(some, [{ from: 0, to: retainedFrom - 1 }]);
  const last = catalog.spans().at(-1);

  const expected = [...spans];
  if (openFrom !== null && last !== undefined && last.to >= openFrom)
    expected.push({ from: openFrom, to: last.to });
  else if (openFrom !== null && !losses.some((loss) => spanIncludes(loss, openFrom)))
    expected.push({ from: openFrom, to: Math.max(openFrom, Math.floor(now)) });

  const damaged = catalog.files.filter(({ name, isDamaged }) => isDamaged || seen.corrupt.includes(name));
  const causeOf = (lost: Span): WindowLossCause =>
    losses.find(({ from, to }) => from <= lost.to && lost.from <= to)?.cause ??
    (damaged.some(({ time }) => spanIncludes(lost, time)) ? 'damage' : (seen.change ?? 'missing-files'));
  const lost = without(mergeSpans([...retained(expected), ...losses]), covered).filter(
    ({ to }) => !isFarFuture(to, now) && now - to < settings.retain * settings.interval,
  );
  const nextOpenFrom =
    isIncremental && seen.isContinued && last ? Math.max(last.from, retainedFrom) : openFrom;
  return {
    spans: retained(covered)
      .filter(({ from }) => nextOpenFrom === null || from < nextOpenFrom)
      .slice(0, SPANS_MAX),
    openFrom: nextOpenFrom,
    losses: lost.slice(0, SPANS_MAX).map((span) => ({ ...span, cause: causeOf(span) })),
  };
}

/** Closes a window, so that it expects no further incremental backups. A restore ends their chain on purpose. */
export function closeWindow({ spans, openFrom, losses }: ExpectedWindow): ExpectedWindow {
  const rest = openFrom === null ? [] : [{ from: openFrom, to: openFrom }];
  return { spans: [...spans, ...rest], openFrom: null, losses };
}

/** The restorable periods without those that a corrupt file blocks: from its first write up to the next full backup. */
export function restorableSpans(catalog: Catalog, corrupt: readonly string[], tip?: Tip): readonly Span[] {
  if (corrupt.length === 0) return catalog.spans(tip);
  const fulls = catalog.fullBackups().filter(({ name }) => !corrupt.includes(name));
  const blocked = catalog.files
    .filter(({ name }) => corrupt.includes(name))
    .map((file) => {
      const previous = catalog.files.findLast(({ to, time }) => to === file.from && time < file.time);
      const next = fulls.findLast(({ time }) => time >= file.time);
      return {
        from: previous === undefined ? file.time : previous.time + 1,
        to: next === undefined ? Number.POSITIVE_INFINITY : next.time - 1,
      };
    });
  return without(catalog.spans(tip), blocked);
}

export function spanIncludes({ from, to }: Span, time: number): boolean {
  return from <= time && time <= to;
}

function without(spans: readonly Span[], removed: readonly Span[]): readonly Span[] {
  const cuts = mergeSpans(removed);
  return spans.flatMap(({ from, to }) => {
    const rest: Span[] = [];
    let next = from;
    for (const cut of cuts) {
      if (cut.from > to) break;
      if (cut.from > next) rest.push({ from: next, to: cut.from - 1 });
      next = Math.max(next, cut.to + 1);
    }
    return next <= to ? [...rest, { from: next, to }] : rest;
  });
}

function mergeSpans(spans: readonly Span[]): readonly Span[] {
  const result: { from: number; to: number }[] = [];
  for (const { from, to } of spans.toSorted((a, b) => a.from - b.from)) {
    const last = result.at(-1);
    if (last !== undefined && from <= last.to + 1) last.to = Math.max(last.to, to);
    else result.push({ from, to });
  }
  return result;
}
