/**
 * Limits how often the server's log repeats one warning or error, because a request can cause many of them. Each message has its
 * own budget, so that a flood of one hides no other.
 */
import type { Clock } from '@holdfast/core/base/env';
import { RecentlyUsed } from '@holdfast/core/base/recently-used';

/** The characters of a full budget, some 1,500 lines, and the time in which an empty one refills: more than a line a second. */
export const REPEATS_LENGTH_MAX: number = 256 * 1024;
export const REPEATS_REFILL_MS = 1_000_000;
const MESSAGES_LENGTH_MAX: number = 1024 * 1024;

/** `fullAt` is the monotonic time at which the budget is full again. */
type Budget = { fullAt: number; omitted: number };

export class LogRepeats {
  readonly #clock: Clock;
  readonly #budgets = new RecentlyUsed<Budget>(MESSAGES_LENGTH_MAX);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Returns the line to write, or undefined. `format` gets the fields that report omissions: `throttled` in the line that uses up
   * the budget, and `omitted` in the next one.
   */
  lineOf(
    message: string,
    format: (more: { throttled?: true; omitted?: number }) => string,
  ): string | undefined {
    const now = this.#clock.monotonic();
    const budget = this.#budgets.get(message) ?? { fullAt: now, omitted: 0 };
    this.#budgets.set(message, budget, message.length + 200);
    if (budget.fullAt - now > REPEATS_REFILL_MS) {
      budget.omitted += 1;
      return undefined;
    }
    const more = budget.omitted > 0 ? { omitted: budget.omitted } : {};
    const line = format(more);
    budget.omitted = 0;
    budget.fullAt = Math.max(budget.fullAt, now) + (line.length / REPEATS_LENGTH_MAX) * REPEATS_REFILL_MS;
    return budget.fullAt - now > REPEATS_REFILL_MS ? format({ ...more, throttled: true }) : line;
  }
}
