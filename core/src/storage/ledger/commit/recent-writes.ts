/**
 * Tracks which keys recent commits wrote, to detect whether a transaction's reads have changed. Memory is bounded: a read that is
 * older than the oldest remembered write counts as changed.
 */
import { RECENT_WRITES_MAX } from '../../../base/limits.ts';
import { isWithin, type Key } from '../../engine/engine.ts';
import { compareKeys, lowerBound } from '../../engine/key-order.ts';

type Written = { readonly sequence: number; readonly key: Key };

/** The keys of one large commit. `set` is built on demand, because during a backlog there may be no lookups. */
type Batch = { readonly sequence: number; readonly keys: readonly Key[]; set?: ReadonlySet<Key> };

const BATCH_KEYS_MIN = 256;
const UNION_RANGES_MIN = 16;

/** A range that was read: `from` <= key < `to`. */
export type ReadRange = { readonly from: Key; readonly to: Key | undefined };

export class RecentWrites {
  onNote: ((sequence: number, key: Key) => void) | undefined;
  readonly #max: number;
  readonly #last = new Map<Key, number>();
  /** In order of sequence numbers. Elements before `#start` are forgotten. */
  #writes: Written[] = [];
  #start = 0;
  /** Oldest first, with a bound of their own. */
  #batches: Batch[] = [];
  #batchedKeys = 0;
  /** Writes up to this sequence number may be forgotten. */
  #floor = 0;

  constructor(max: number = RECENT_WRITES_MAX) {
    this.#max = max;
  }

  /** Notes that commit number `sequence` writes `key`. Sequence numbers never fall. */
  note(sequence: number, key: Key): void {
    this.#writes.push({ sequence, key });
    this.#last.set(key, sequence);
    this.onNote?.(sequence, key);
    if (this.#writes.length - this.#start > this.#max) this.#forgetOldest();
  }

  /** `note` for each of `keys`. */
  noteAll(sequence: number, keys: readonly Key[]): void {
    if (keys.length < BATCH_KEYS_MIN) {
      for (const key of keys) this.note(sequence, key);
      return;
    }
    this.#batches.push({ sequence, keys });
    this.#batchedKeys += keys.length;
    for (const key of keys) this.onNote?.(sequence, key);
    while (this.#batchedKeys > this.#max) {
      const oldest = this.#batches.shift() as Batch;
      this.#batchedKeys -= oldest.keys.length;
      this.#floor = Math.max(this.#floor, oldest.sequence);
    }
  }

  /** From here on everything read at or before `sequence` counts as changed. */
  forgetUpTo(sequence: number): void {
    this.#writes = [];
    this.#start = 0;
    this.#last.clear();
    this.#batches = [];
    this.#batchedKeys = 0;
    this.#floor = sequence + 1;
  }

  /** Whether `key` may have been written by a commit after number `sequence`. */
  changed(key: Key, sequence: number): boolean {
    if (sequence < this.#floor || (this.#last.get(key) ?? 0) > sequence) return true;
    for (let at = this.#batches.length - 1; at >= 0; at--) {
      const batch = this.#batches[at] as Batch;
      if (batch.sequence <= sequence) break;
      batch.set ??= new Set(batch.keys);
      if (batch.set.has(key)) return true;
    }
    return false;
  }

  /** Whether a key of `range` may have been written by a commit after number `sequence`. */
  changedWithin(range: ReadRange, sequence: number): boolean {
    return this.changedAmong({ includes: (key) => isWithin(key, range) }, sequence);
  }

  /** Like `changedWithin`, for any set of keys. */
  changedAmong(reads: { includes(key: Key): boolean }, sequence: number): boolean {
    if (sequence < this.#floor) return true;
    if (
      this.#batches.some(
        (batch) => batch.sequence > sequence && batch.keys.some((key) => reads.includes(key)),
      )
    )
      return true;
    for (let at = this.#writes.length - 1; at >= this.#start; at--) {
      const { sequence: written, key } = this.#writes[at] as Written;
      if (written <= sequence) return false;
      if (reads.includes(key)) return true;
    }
    return false;
  }

  /** `changedWithin` for each range. A batch of revocations reads hundreds, so one pass over the writes tests their union first. */
  changedWithinAny(ranges: readonly (ReadRange & { readonly sequence: number })[]): boolean {
    if (ranges.length >= UNION_RANGES_MIN) {
      const oldest = ranges.reduce(
        (least, { sequence }) => Math.min(least, sequence),
        Number.POSITIVE_INFINITY,
      );
      if (!this.changedAmong(unionOf(ranges), oldest)) return false;
    }
    return ranges.some((range) => this.changedWithin(range, range.sequence));
  }

  #forgetOldest(): void {
    const { sequence, key } = this.#writes[this.#start] as Written;
    if (this.#last.get(key) === sequence) this.#last.delete(key);
    this.#floor = Math.max(this.#floor, sequence);
    this.#start += 1;
    if (this.#start > this.#max / 8) {
      this.#writes = this.#writes.slice(this.#start);
      this.#start = 0;
    }
  }
}

/** A key is in some range if more of them begin than end at or before it. */
function unionOf(ranges: readonly ReadRange[]): { includes(key: Key): boolean } {
  const filled = ranges.filter((range) => isWithin(range.from, range));
  const starts = filled.map(({ from }) => from).sort(compareKeys);
  const ends = filled.flatMap(({ to }) => to ?? []).sort(compareKeys);
  return {
    includes(key) {
      let begun = lowerBound(starts, key);
      while (starts[begun] === key) begun += 1;
      const end = ends[begun - 1];
      return begun > 0 && (end === undefined || compareKeys(key, end) < 0);
    },
  };
}
