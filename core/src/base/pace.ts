/**
 * Cooperative scheduling. Work that never waits, such as a loop over thousands of entries in memory, would block all other
 * requests until it ends, so it yields to the event loop between time slices.
 */
import type { Clock, Timers } from './env.ts';

/** The maximum length of a time slice, ms. The last slice of one task runs into the first slice of the next. */
const SLICE_MS_MAX = 2;

const ADAPTIVE_SLICE_MS_MAX = 15;

/** Hashing, encrypting or parsing this many bytes counts as one step. */
export const LARGE_BYTES: number = 128 * 1024;

/** Yields to the event loop if the time slice has ended. Await it after each step of a long loop. */
export type Pace = () => Promise<void>;

/** A `Pace` that never yields, for work that is known to be small. */
export const UNPACED: Pace = async () => undefined;

/** Creates a `Pace` whose first time slice starts at `since`. Without timers, as in an offline tool, it never yields. */
export function paceOf(
  {
    clock,
    timers,
  }: {
    readonly clock: Clock;
    readonly timers?: Partial<Timers>;
  },
  since: number = clock.monotonic(),
): Pace {
  let begun = since;
  return async () => {
    if (clock.monotonic() - begun < SLICE_MS_MAX) return;
    await timers?.sleep?.(0);
    begun = clock.monotonic();
  };
}

/**
 * Creates a `Pace` for work that requests cause. Its time slices grow with theirs, or it would fall ever further behind on a busy
 * thread.
 */
export function adaptivePace({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }): Pace {
  let end = clock.monotonic() + SLICE_MS_MAX;
  return async () => {
    const left = clock.monotonic();
    if (left < end) return;
    await timers.sleep(0);
    const back = clock.monotonic();
    end = back + Math.min(ADAPTIVE_SLICE_MS_MAX, Math.max(SLICE_MS_MAX, (back - left) / 2));
  };
}

/**
 * Work that is split into steps of a millisecond or two. `runSync` runs it when it is known to be small, and `runPaced`
 * otherwise.
 */
export type Steps<T> = Generator<undefined, T, undefined>;

/** Runs all steps without yielding. */
export function runSync<T>(work: Steps<T>): T {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
  }
}

/** Runs the steps, and awaits `pace` between them. */
export async function runPaced<T>(work: Steps<T>, pace: Pace): Promise<T> {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
    await pace();
  }
}

const STEP_ITEMS = 128;

/** Like `items.map(change)`, but yields. For many items that are each cheap. */
export async function mapPaced<T, U>(
  items: readonly T[],
  pace: Pace,
  change: (item: T, at: number) => U,
): Promise<U[]> {
  const changed: U[] = [];
  for (const item of items) {
    if (changed.push(change(item, changed.length)) % STEP_ITEMS === 0) await pace();
  }
  return changed;
}

/** Splits `text` into slices of about `length` characters, without splitting a surrogate pair. */
export function* slicesOf(text: string, length: number): Generator<string, void, undefined> {
  for (let from = 0; from < text.length;) {
    let to = Math.min(from + length, text.length);
    if ((text.codePointAt(to - 1) ?? 0) > 0xffff) to += 1;
    yield text.slice(from, to);
    from = to;
  }
}

/** Yields the items of successive batches, until one is empty. `after` receives the last item so far. */
export async function* inBatches<T>(
  pace: Pace,
  after: (last: T | undefined) => Promise<readonly T[]>,
): AsyncGenerator<T> {
  let last: T | undefined;
  do {
    const batch = await after(last);
    yield* batch;
    await pace();
    last = batch.at(-1);
  } while (last !== undefined);
}
