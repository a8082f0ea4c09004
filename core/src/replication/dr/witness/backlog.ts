/** The writes that have come to the loss gate and that the designated secondary has not confirmed, and the age of the oldest (rule 3). */
import type { Clock } from '../../../base/env.ts';
import type { Moment } from '../primary/session-view.ts';
import { ageMs, momentOf } from '../safety/quorum.ts';

/** Entries share the time of the first in their span, which only makes them look older. */
const SPAN_MS = 50;
const SPANS_MAX = 4096;
/** Added to an inherited age: the former active node served on after it had stored that, and its clock may differ. */
const MARGIN_MS = 5000;

/** What the next active node inherits. `time` is Unix time in ms. */
export type BacklogSummary = { readonly confirmed: number; readonly oldestMs: number; readonly time: number };

/** `since` is unknown for what was written before this role started, unless it is inherited. */
type Span = { lastIndex: number; since: Moment | undefined };

export class Backlog {
  readonly #clock: Clock;
  /** Oldest first. */
  readonly #spans: Span[];
  #confirmed = -1;

  constructor(clock: Clock, headIndex: number) {
    this.#clock = clock;
    this.#spans = [{ lastIndex: headIndex, since: undefined }];
  }

  /** The highest index that the secondary has ever confirmed. */
  get confirmed(): number {
    return this.#confirmed;
  }

  add(index: number): void {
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

  /** Undefined while the age is unknown. */
  summary(): BacklogSummary | undefined {
    const oldestMs = Math.ceil(this.oldestMs());
    return Number.isFinite(oldestMs)
      ? { confirmed: this.#confirmed, oldestMs, time: this.#clock.now() }
      : undefined;
  }

  /** A clock that is behind can hide only the time between two active nodes, in which no write was acknowledged. */
  inherit({ confirmed, oldestMs, time }: BacklogSummary): void {
    this.confirm(confirmed);
    const now = momentOf(this.#clock);
    if (now.time < time - MARGIN_MS) return;
    const ms = oldestMs + Math.max(0, now.time - time) + MARGIN_MS;
    const [oldest] = this.#spans;
    if (oldest !== undefined) oldest.since ??= { time: now.time - ms, monotonic: now.monotonic - ms };
  }

  /** An unknown age is too old. */
  oldestMs(): number {
    const [oldest] = this.#spans;
    return oldest === undefined ? 0 : ageMs(this.#clock, oldest.since);
  }
}
