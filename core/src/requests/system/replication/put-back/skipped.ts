/**
 * Collects the changes of a stranded set that put-back does not apply: their paths, the reason, and what the operator can do
 * instead.
 */
import type { Json } from '../../../../model/logical/request.ts';

/** Maximum number of paths listed for one reason. `stranded` lists the others. */
const PATHS_MAX = 1000;

type Row = { readonly kind: string; changes: number; readonly paths: Map<string, number> };

/** Counts the storage entries that are not put back, by reason. */
export class SkippedChanges {
  readonly #byReason = new Map<string, Row>();

  count({ kind, reason }: { readonly kind: string; readonly reason: string }, path: string): void {
    if (reason === '') return;
    const row = this.#byReason.getOrInsertComputed(reason, () => ({
      kind,
      changes: 0,
      paths: new Map<string, number>(),
    }));
    row.changes += 1;
    if (row.paths.size < PATHS_MAX || row.paths.has(path))
      row.paths.set(path, 1 + (row.paths.get(path) ?? 0));
  }

  total(): number {
    return [...this.#byReason.values()].reduce((sum, { changes }) => sum + changes, 0);
  }

  rows(): readonly Json[] {
    return [...this.#byReason].map(([reason, { kind, changes, paths }]) => ({
      kind,
      changes,
      reason,
      paths: [...paths].map(([path, count]) => ({ path, changes: count })),
    }));
  }
}
