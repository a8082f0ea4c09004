/** The WAL entries that the designated secondary has not confirmed, and the age of the oldest (rule 3). */
import type { Clock } from '../../../base/env.ts';
import type { Moment } from '../primary/session-view.ts';
import { ageMs, momentOf } from '../safety/quorum.ts';

/** Entries share the time of the first in their span, which only makes them look older. */
const SPAN_MS = 50;
const SPANS_MAX = 4096;

export class Backlog {
  readonly #clock: Clock;
  /** Oldest first. `since` is unknown for what was written before this role started. */
  readonly #spans: { lastIndex: number; readonly since: Moment | undefined }[];
  #confirmed = -1;

  constructor(clock: Clock, headIndex: number) {
    this.#clock = clock;
    this.#spans = [{ lastIndex: headIndex, since: undefined }];
  }

  /** The highest index that the secondary has ever confirmed. */
  get confirmed(): number {
    return this.#confirmed;
  }

  written(index: number): void {
    const last = this.#spans.at(-1);
    if (index <= (last?.lastIndex ?? this.#confirmed)) return;
    if (last?.since && (this.#spans.length >= SPANS_MAX || ageMs(this.#clock, last.since) < SPAN_MS))
      last.lastIndex = index;
    else this.#spans.push({ lastIndex: index, since: momentOf(this.#clock) });
  }

  confirm(index: number): void {
    this.#confirmed = Math.max(this.#confirmed, index);
    while (this.#spans[0] !== undefined && this.#spans[0].lastIndex <= index) this.#spans.shift();
  }

  /** An unknown age is too old. */
  oldestMs(): number {
    const [oldest] = this.#spans;
    return oldest === undefined ? 0 : ageMs(this.#clock, oldest.since);
  }
}
