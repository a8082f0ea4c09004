/**
 * Decides whether a read may run on the main thread. A cached read takes 10 µs there, and 100 µs through the thread pool. A read
 * from a cold disk blocks every request, so reads go to the pool for a while after slow ones.
 */

/** A read that took longer has waited for the disk, ms. */
const READ_MS_MAX = 0.25;
/**
 * After a slow read, the pool gets all reads for this many times its duration. The main thread thus spends at most a twentieth of
 * its time waiting for disks.
 */
const PAUSE_FACTOR = 20;
/** This many ms of slow reads are tolerated: on a busy host a read is also slow when its thread is preempted. */
const TOLERATED_MS = 5;
/** A loop of reads that never waits yields to the event loop after this long, ms. */
const SLICE_MS_MAX = 3;

export class DirectReads {
  readonly #now: () => number;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #slice: { readonly begun: number; readonly over: Promise<void> } | undefined;

  /** `now` returns monotonic ms. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Runs `direct` on the main thread, or `pooled` if recent reads were slow. */
  async read<T>(direct: () => T, pooled: () => Promise<T>): Promise<T> {
    if (this.#now() < this.#pausedUntil) return pooled();
    const end = this.sliceEnd();
    if (end !== undefined) {
      await end;
      return this.read(direct, pooled);
    }
    const begun = this.#now();
    const found = direct();
    const tookMs = this.#now() - begun;
    if (tookMs > READ_MS_MAX)
      this.#pausedUntil =
        Math.max(this.#pausedUntil, begun - PAUSE_FACTOR * TOLERATED_MS) + PAUSE_FACTOR * tookMs;
    return found;
  }

  /** Returns a promise to wait for if reads have used up their time slice, and otherwise undefined. */
  sliceEnd(): Promise<void> | undefined {
    this.#slice ??= this.#newSlice();
    return this.#now() - this.#slice.begun > SLICE_MS_MAX ? this.#slice.over : undefined;
  }

  #newSlice(): { readonly begun: number; readonly over: Promise<void> } {
    const over = new Promise<void>((resolve) => {
      setImmediate(() => {
        this.#slice = undefined;
        resolve();
      });
    });
    return { begun: this.#now(), over };
  }
}
