/**
 * A cache of the spans of a table's key space in which every key is known. A read adds a span, and writes keep it exact.
 *
 * LevelDB's iterator has no upper bound: it walks over deleted keys to the next live one, however short the range. Within a span
 * nothing is read, so that walk happens once. Like LevelDB's block cache, this holds only what the files show in plaintext.
 */
import { isWithin, type Key, type Write } from '@holdfast/core/storage/engine/engine';
import { compareKeys, lowerBound } from '@holdfast/core/storage/engine/key-order';

/** All keys with `from` <= key < `to`, in order. */
export type Span = { readonly from: Key; readonly to: Key; readonly keys: readonly Key[] };

type CachedSpan = { readonly from: Key; to: Key; readonly keys: Key[]; keyBytes: number };

/** The size of the cache, which fits some 15,000 keys. One span may take half. */
const BYTES_MAX: number = 2 * 1024 * 1024;
/** Memory overhead of a key and of a span, besides the characters. */
const KEY_BYTES = 56;
const SPAN_BYTES = 400;
/** Bounded because adding or dropping a span shifts those after it. */
const SPANS_MAX = 1024;

export class KnownSpans {
  readonly #bytesMax: number;
  /** In order, without overlaps. `#starts` has the `from` of each. */
  readonly #spans: CachedSpan[] = [];
  readonly #starts: Key[] = [];
  /** The least recently used first. */
  readonly #used = new Set<CachedSpan>();
  /** For each read in progress, the batches that were written since it began. */
  readonly #reads = new Set<(readonly Write[])[]>();
  #bytes = 0;

  constructor(bytesMax: number = BYTES_MAX) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Returns the cached beginning of a range, cut to `limit` keys. */
  lookup(from: Key, to: Key, limit: number): Span | undefined {
    const span = this.#spanContaining(from);
    if (span === undefined) return undefined;
    this.#used.delete(span);
    this.#used.add(span);
    const first = lowerBound(span.keys, from);
    const end = Math.min(first + limit, lowerBound(span.keys, to));
    return { from, to: span.keys[end] ?? span.to, keys: span.keys.slice(first, end) };
  }

  /** Caches the span that `read` finds in the files, unless damage has put its keys out of order. Writes may continue meanwhile. */
  async load(read: () => Promise<Span | undefined>): Promise<Span | undefined> {
    const batches: (readonly Write[])[] = [];
    this.#reads.add(batches);
    try {
      const span = await read();
      if (span === undefined || !isOrdered(span)) return undefined;
      if (!this.#reads.has(batches)) return span;
      const keys = [...span.keys];
      const fresh = { from: span.from, to: span.to, keys, keyBytes: bytesOfKeys(keys) };
      for (const batch of batches)
        for (const write of batch) if (isWithin(write.key, fresh)) apply(fresh, write);
      this.#add(fresh);
      return span;
    } finally {
      this.#reads.delete(batches);
    }
  }

  /** Updates the cache with a batch. Call it after the table has stored the batch, and before the write is acknowledged. */
  applyWrites(writes: readonly Write[]): void {
    for (const batches of this.#reads) batches.push(writes);
    for (const write of writes) {
      const span = this.#spanContaining(write.key);
      if (span === undefined) continue;
      this.#bytes += apply(span, write);
      this.#evict(span);
    }
  }

  /** Drops the spans that have any key from `first` to `last`, inclusive. */
  invalidate(first: Key, last: Key | undefined): void {
    let at = last === undefined ? this.#spans.length - 1 : this.#indexOf(last);
    for (; at >= 0 && compareKeys((this.#spans[at] as CachedSpan).to, first) > 0; at--) this.#remove(at);
  }

  clear(): void {
    this.invalidate('', undefined);
    this.#reads.clear();
  }

  /** Adds a span, and merges it with those that it touches. */
  #add(fresh: CachedSpan): void {
    let span = fresh;
    let at = this.#indexOf(fresh.to);
    for (; at >= 0 && compareKeys((this.#spans[at] as CachedSpan).to, fresh.from) >= 0; at--)
      span = joined(this.#remove(at), span);
    this.#spans.splice(at + 1, 0, span);
    this.#starts.splice(at + 1, 0, span.from);
    this.#used.add(span);
    this.#bytes += bytesOf(span);
    this.#evict(span);
  }

  #evict(grown: CachedSpan): void {
    while (2 * grown.keyBytes > this.#bytesMax) this.#cut(grown, Math.floor(0.75 * grown.keys.length));
    if (this.#fits()) return;
    for (const span of this.#used) {
      if (span.keys.length === 0) this.#remove(this.#indexOf(span.from));
      else {
        // Keep the gap before its first key for another round: it may be the deleted head of a queue.
        this.#cut(span, 0);
        this.#used.delete(span);
        this.#used.add(span);
      }
      if (this.#fits()) return;
    }
  }

  #fits(): boolean {
    return this.#bytes <= this.#bytesMax && this.#spans.length <= SPANS_MAX;
  }

  /** Shortens a span to `keys` keys, which must be fewer than it has. */
  #cut(span: CachedSpan, keys: number): void {
    this.#bytes -= bytesOf(span);
    span.to = span.keys[keys] as Key;
    span.keyBytes -= bytesOfKeys(span.keys.splice(keys));
    this.#bytes += bytesOf(span);
  }

  #remove(at: number): CachedSpan {
    const span = this.#spans.splice(at, 1)[0] as CachedSpan;
    this.#starts.splice(at, 1);
    this.#used.delete(span);
    this.#bytes -= bytesOf(span);
    return span;
  }

  #spanContaining(key: Key): CachedSpan | undefined {
    const at = this.#indexOf(key);
    const span = at < 0 ? undefined : this.#spans[at];
    return span !== undefined && compareKeys(key, span.to) < 0 ? span : undefined;
  }

  /** The index of the last span that begins at or before `key`, or -1. */
  #indexOf(key: Key): number {
    const at = lowerBound(this.#starts, key);
    return this.#starts[at] === key ? at : at - 1;
  }
}

/** Applies a write to a span. Returns the bytes by which the span has grown. */
function apply(span: CachedSpan, { key, value }: Write): number {
  const at = lowerBound(span.keys, key);
  const isPut = value !== undefined;
  if (isPut === (span.keys[at] === key)) return 0;
  if (isPut) span.keys.splice(at, 0, key);
  else span.keys.splice(at, 1);
  const bytes = (isPut ? 1 : -1) * (KEY_BYTES + key.length);
  span.keyBytes += bytes;
  return bytes;
}

function joined(old: CachedSpan, fresh: CachedSpan): CachedSpan {
  const [first, end] = [lowerBound(old.keys, fresh.from), lowerBound(old.keys, fresh.to)];
  return {
    from: compareKeys(old.from, fresh.from) < 0 ? old.from : fresh.from,
    to: compareKeys(old.to, fresh.to) > 0 ? old.to : fresh.to,
    keys: old.keys.slice(0, first).concat(fresh.keys, old.keys.slice(end)),
    keyBytes: old.keyBytes - bytesOfKeys(old.keys.slice(first, end)) + fresh.keyBytes,
  };
}

function isOrdered({ from, to, keys }: Span): boolean {
  return (
    isWithin(keys[0] ?? from, { from, to }) &&
    keys.every((key, at) => compareKeys(key, keys[at + 1] ?? to) < 0)
  );
}

function bytesOf({ from, to, keyBytes }: CachedSpan): number {
  return SPAN_BYTES + from.length + to.length + keyBytes;
}

function bytesOfKeys(keys: readonly Key[]): number {
  return keys.reduce((sum, key) => sum + KEY_BYTES + key.length, 0);
}
