/** Remembers that streamed WAL entries or Merkle roots did not match the local data, and how often. */

/** This many divergences, each within the window after the one before, mean that syncing does not help (R16). */
const DIVERGENCES_MAX = 5;
const WINDOW_MS = 60_000;

export class Divergences {
  #unrepaired = false;
  #series: { readonly count: number; readonly lastMonotonic: number } | undefined;

  /** Whether the next connection must sync before it streams. */
  get needSync(): boolean {
    return this.#unrepaired;
  }

  /** Whether syncing has repeatedly failed to help, so that replication must stop. */
  get tooMany(): boolean {
    return (this.#series?.count ?? 0) >= DIVERGENCES_MAX;
  }

  add(monotonic: number): void {
    const series = this.#series;
    const continues = series !== undefined && monotonic - series.lastMonotonic <= WINDOW_MS;
    this.#series = { count: continues ? series.count + 1 : 1, lastMonotonic: monotonic };
    this.#unrepaired = true;
  }

  /** Call it when a sync has completed. The count continues, since the next stream may diverge again. */
  repaired(): void {
    this.#unrepaired = false;
  }
}
