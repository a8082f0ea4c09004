/** The events of a trace at which a sync ended, and the order in which the power is cut at them. */
import type { Trace } from './trace.ts';

/** A prime: steps of its length visit every boundary of a kind before they come back to one. */
const STRIDE = 7919;

export type Boundary = { readonly at: number; readonly kind: string };

/** The path of a file without its generation and its numbers, such as `wal-` or `data/.ldb`. */
export function kindOf(paths: Trace['paths'], file: number | 'folder'): string {
  return file === 'folder' ? file : (paths[file] ?? '').replace(/^generations\/\d+\/|\d+/g, '');
}

export function boundariesByKind({
  events,
  paths,
  given = 0,
}: Trace): ReadonlyMap<string, readonly number[]> {
  const all = events.flatMap((event, at) =>
    event.kind === 'sync' && at >= given ? [{ at, kind: kindOf(paths, event.file) }] : [],
  );
  const groups = Map.groupBy(all, ({ kind }) => kind);
  return new Map([...groups].map(([kind, group]) => [kind, group.map(({ at }) => at)]));
}

/** Orders the boundaries. Most syncs are commits, so this order makes the first few cover every kind of file and the whole run. */
export function boundariesInTurn(trace: Trace): readonly Boundary[] {
  return [...boundariesByKind(trace)]
    .flatMap(([kind, all]) =>
      all.map((_, turn) => ({
        kind,
        at: all[((turn + 1) * STRIDE) % all.length] ?? 0,
        rank: turn / Math.sqrt(all.length),
      })),
    )
    .sort((one, two) => one.rank - two.rank);
}
