/**
 * Turns for everybody. Work that never waits, such as a loop over thousands of entries from memory, would hold up all other
 * requests until its end.
 */
import type { Clock, Timers } from './env.ts';

/** Longest time that a piece of work goes on while others wait, ms. The last turn of one piece runs into the first of the next. */
const TURN_MS_MAX = 2;

const KEEPING_UP_MS_MAX = 15;

/** Hashing, encrypting or parsing so many bytes is a step of its own. */
export const LARGE_BYTES: number = 128 * 1024;

/** To be awaited after each step of a long loop. */
export type Pace = () => Promise<void>;

/** Gives nobody a turn: for work that is known to be little. */
export const UNPACED: Pace = async () => undefined;

/** An offline tool holds up nobody, and needs no timers. The first turn counts from `since`. */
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
    if (clock.monotonic() - begun < TURN_MS_MAX) return;
    await timers?.sleep?.(0);
    begun = clock.monotonic();
  };
}

/** For work that the others cause. Its turns grow with theirs, or it would fall ever further behind on a busy thread. */
export function keepingUp({ clock, timers }: { readonly clock: Clock; readonly timers: Timers }): Pace {
  let end = clock.monotonic() + TURN_MS_MAX;
  return async () => {
    const left = clock.monotonic();
    if (left < end) return;
    await timers.sleep(0);
    const back = clock.monotonic();
    end = back + Math.min(KEEPING_UP_MS_MAX, Math.max(TURN_MS_MAX, (back - left) / 2));
  };
}

/**
 * Work that yields after each step of a millisecond or two. It knows nothing of time and others: `atOnce` does it where it
 * is known to be little, `inTurns` wherever it may be much.
 */
export type Steps<T> = Generator<undefined, T, undefined>;

export function atOnce<T>(work: Steps<T>): T {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
  }
}

export async function inTurns<T>(work: Steps<T>, pace: Pace): Promise<T> {
  for (;;) {
    const step = work.next();
    if (step.done) return step.value;
    await pace();
  }
}

const STEP_ITEMS = 128;

/** `items.map(change)`, for many items of which each is little work. */
export async function mapInTurns<T, U>(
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

/** `text` in parts of about so many letters. Both halves of a surrogate pair go together. */
export function* slicesOf(text: string, letters: number): Generator<string, void, undefined> {
  for (let from = 0; from < text.length; ) {
    let to = Math.min(from + letters, text.length);
    if ((text.codePointAt(to - 1) ?? 0) > 0xffff) to += 1;
    yield text.slice(from, to);
    from = to;
  }
}

/** The items of one batch after another, until a batch is empty. `behind` gets the last item so far. */
export async function* inBatches<T>(
  pace: Pace,
  behind: (last: T | undefined) => Promise<readonly T[]>,
): AsyncGenerator<T> {
  let last: T | undefined;
  do {
    const batch = await behind(last);
    yield* batch;
    await pace();
    last = batch.at(-1);
  } while (last !== undefined);
}
