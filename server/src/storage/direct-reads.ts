/**
 * Decides whether a read may run on the main thread. From memory it takes 10 µs there, and 100 µs by way of the thread pool.
 * From a cold disk it holds up everybody, so reads go to the pool for a while after slow ones.
 */

/** A read that took longer has waited for the disk, ms. */
const READ_MS_MAX = 0.25;
/** The pool gets the reads for so many times as long: the main thread waits for disks a twentieth of its time at most. */
const PAUSE_FACTOR = 20;
/** Slow reads of so many ms are forgiven: on a busy host a read also takes long when its thread is preempted. */
const FORGIVEN_MS = 5;
/** A loop of reads that never waits gives others a turn after this long, ms. */
const TURN_MS_MAX = 3;

export class DirectReads {
  readonly #now: () => number;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #turn: { readonly begun: number; readonly over: Promise<void> } | undefined;

  /** `now`: monotonic ms. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** What `direct` gives, or `pooled`. */
  async read<T>(direct: () => T, pooled: () => Promise<T>): Promise<T> {
    if (this.#now() < this.#pausedUntil) return pooled();
    const end = this.turnEnd();
    if (end !== undefined) {
      await end;
      return this.read(direct, pooled);
    }
    const begun = this.#now();
    const found = direct();
    const tookMs = this.#now() - begun;
    if (tookMs > READ_MS_MAX)
      this.#pausedUntil =
        Math.max(this.#pausedUntil, begun - PAUSE_FACTOR * FORGIVEN_MS) + PAUSE_FACTOR * tookMs;
    return found;
  }

  /** What to wait for, if reads have had the thread for a whole turn. */
  turnEnd(): Promise<void> | undefined {
    this.#turn ??= this.#newTurn();
    return this.#now() - this.#turn.begun > TURN_MS_MAX ? this.#turn.over : undefined;
  }

  #newTurn(): { readonly begun: number; readonly over: Promise<void> } {
    const over = new Promise<void>((resolve) => {
      setImmediate(() => {
        this.#turn = undefined;
        resolve();
      });
    });
    return { begun: this.#now(), over };
  }
}
