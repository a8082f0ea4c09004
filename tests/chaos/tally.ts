/** What a scenario did and compared, in numbers. */
import type { History } from './history.ts';

export class Tally {
  /** How often the fault happened. */
  cycles = 0;
  /** Acknowledgements that were looked up, each counted once. */
  acknowledged = 0;
  /** Responses of clusters that were compared with the clients' history. */
  lookups = 0;
  /** Acknowledged writes that the final primary lacks. A scenario that allows loss checks that all of them are reported. */
  lost = 0;
  /** Changes in stranded sets that were compared with what is lost. */
  stranded = 0;
  /** Pairs of clusters whose Merkle roots were compared. */
  comparisons = 0;
  /** Failed assertions. */
  differences = 0;
  /** What each round has measured, for a benchmark. */
  samples: Readonly<Record<string, number>>[] = [];
  readonly #counted = new Map<History, number>();

  /** Notes that every acknowledgement of `history` was looked up. */
  looked(history: History, answers: number): void {
    const count = history.count('acknowledged');
    this.acknowledged += count - (this.#counted.get(history) ?? 0);
    this.#counted.set(history, count);
    this.lookups += answers;
  }

  toString(): string {
    return [
      `${this.cycles} ${this.cycles === 1 ? 'cycle' : 'cycles'}`,
      `${this.acknowledged} acknowledgements checked by ${this.lookups} reads`,
      `${this.lost} lost${this.lost > 0 ? ' and all listed' : ''}`,
      ...(this.stranded > 0 ? [`${this.stranded} stranded changes`] : []),
      `${this.comparisons} comparisons of roots`,
      `${this.differences} differences`,
    ].join(', ');
  }
}
