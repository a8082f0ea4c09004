/**
 * A client's write waits for the commit before it. So while others write, a recovery commits little at a time and pauses in between.
 * The throttle of backups does not fit: it goes by the rate of writes, which these commits themselves hold down.
 */

import type { Core } from '../../kernel/core.ts';

/** Leaves the others at least 0.7 of the time. */
const PAUSE_PER_WORK = 2.5;
const PAUSE_MS_MIN = 2;
const PAUSE_MS_MAX = 1000;
/** So long after the last write of another, the recovery runs at full speed again. */
const QUIET_MS = 100;

export class CommitShare {
  /** Whether others write. The first steps assume it. */
  isContended = true;
  readonly #core: Core;
  /** The head of the WAL if nobody else has written since the last step. */
  #expected: number;
  #contendedAt: number;

  constructor(core: Core) {
    this.#core = core;
    this.#contendedAt = core.env.clock.monotonic();
    this.#expected = core.barrier.ledger.head().index;
  }

  /** Call it for each transaction of the recovery. */
  countOwn(): void {
    this.#expected += 1;
  }

  async step(work: () => Promise<unknown>): Promise<void> {
    const { clock, timers } = this.#core.env;
    const begun = clock.monotonic();
    await work();
    const [now, { index }] = [clock.monotonic(), this.#core.barrier.ledger.head()];
    if (index > this.#expected) this.#contendedAt = now;
    this.#expected = index;
    this.isContended = now - this.#contendedAt < QUIET_MS;
    if (this.isContended)
      await timers.sleep(Math.min(PAUSE_MS_MAX, Math.max(PAUSE_MS_MIN, (now - begun) * PAUSE_PER_WORK)));
  }
}
