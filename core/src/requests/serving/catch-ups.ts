/**
 * Batches the catch-ups of a standby node's reads. A catch-up brings the node up to date with the storage before a read. It costs
 * more than a cached read, most of all on Raft storage, where it takes a round trip to a quorum, so concurrent reads share one.
 *
 * Invariant: `join` resolves with a catch-up that began after the call.
 */
import type { Env } from '../../base/env.ts';
import { Mutex } from '../../base/mutex.ts';
import { createScope, type Scope, withDeadline } from '../../base/scope.ts';

/** Time limit of a catch-up, ms. After that it is faster to forward the read to the active node. */
const CATCH_UP_MS_MAX = 2000;
/**
 * The step in which a catch-up waits for more reads. Busy clients send their next request as soon as they have a response. So a
 * catch-up waits for as many reads as the last one saw, for as long as they keep arriving. Without that, they split into groups
 * that each pay for their own. It waits in steps, because a step that the thread spends on the last round's responses sees no
 * arrivals.
 */
const GATHER_STEP_MS = 2;
const GATHER_STEPS_MAX = 8;
const QUIET_STEPS_MAX = 2;
/** With fewer concurrent reads than this, none waits for another. */
const GATHERED_MIN = 4;
/** After a longer pause the last catch-up says nothing about the load, ms. */
const BUSY_MS_MAX = 50;

type Round<T> = { members: number; gathering?: Scope; readonly result: Promise<T> };

export class CatchUps<T> {
  readonly #env: Pick<Env, 'clock' | 'timers'>;
  readonly #catchUp: () => Promise<T>;
  readonly #mutex = new Mutex();
  /** The round that has not begun. */
  #next: Round<T> | undefined;
  /** How many reads were waiting when the last round ended, on the monotonic clock. */
  #last = { reads: 0, ended: 0 };

  constructor(env: Pick<Env, 'clock' | 'timers'>, catchUp: () => Promise<T>) {
    this.#env = env;
    this.#catchUp = catchUp;
  }

  /** Joins the next catch-up. Rejects if it fails, or takes longer than CATCH_UP_MS_MAX. */
  join(reads = 1): Promise<T> {
    const round = this.#next ?? this.#schedule();
    round.members += reads;
    if (round.members >= this.#last.reads) void round.gathering?.end();
    return round.result;
  }

  #schedule(): Round<T> {
    const round: Round<T> = { members: 0, result: this.#mutex.run(() => this.#run(round)) };
    this.#next = round;
    return round;
  }

  async #run(round: Round<T>): Promise<T> {
    const { clock, timers } = this.#env;
    const { reads, ended } = this.#last;
    if (reads >= GATHERED_MIN && round.members < reads && clock.monotonic() - ended < BUSY_MS_MAX)
      await this.#gather(round);
    this.#next = undefined;
    try {
      return await withDeadline(
        timers,
        CATCH_UP_MS_MAX,
        'the storage did not respond in time',
        this.#catchUp,
      );
    } finally {
      this.#noteEnd(round);
    }
  }

  async #gather(round: Round<T>): Promise<void> {
    round.gathering = createScope();
    const { signal } = round.gathering;
    for (
      let steps = 0, quiet = 0;
      steps < GATHER_STEPS_MAX && quiet < QUIET_STEPS_MAX && !signal.aborted;
      steps++
    ) {
      const before = round.members;
      await this.#env.timers.sleep(GATHER_STEP_MS, signal).catch(() => undefined);
      quiet = round.members === before ? quiet + 1 : 0;
    }
  }

  #noteEnd({ members }: Round<T>): void {
    this.#last = { reads: members + (this.#next?.members ?? 0), ended: this.#env.clock.monotonic() };
  }
}
