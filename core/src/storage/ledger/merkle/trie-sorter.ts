/**
 * Builds a Merkle trie from entries in any order. A bucket holds the entries whose key hashes have the same first byte. Sorting
 * bucket by bucket is far cheaper than inserting each entry into the trie.
 */
import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { Steps } from '../../../base/pace.ts';
import { BUCKETS, compareAt, ENTRY_BYTES, HASH_BYTES, type Trie, TrieBuilder } from './trie.ts';

/** A bucket stores its entries in chunks of this many, so that it grows without a copy. */
const CHUNK_ENTRIES = 64;
/** A sort key fits a number's 53 bits: three bytes of a hash, and below them a position in the bucket. */
const POSITIONS = 2 ** 29;
const STEP_ENTRIES = 2048;

type Bucket = { readonly chunks: Bytes[]; readonly arrivals: number[] };

export type SortedBucket = {
  /** The entries, sorted by key hash, 64 bytes each. */
  readonly entries: Bytes;
  /** For each entry, its sequence number among all that were added to the sorter. */
  readonly arrivals: Uint32Array;
};

export class TrieSorter {
  /** By the first byte of the key hash. */
  readonly #buckets: (Bucket | undefined)[] = new Array(BUCKETS).fill(undefined);
  #count = 0;

  /** Adds an entry. A trie takes each key hash once. */
  add(keyHash: Bytes, valueHash: Bytes): void {
    const bucket = keyHash[0] as number;
    this.#buckets[bucket] ??= { chunks: [], arrivals: [] };
    const { chunks, arrivals } = this.#buckets[bucket];
    const at = offsetOf(arrivals.length);
    if (at === 0) chunks.push(new Uint8Array(CHUNK_ENTRIES * ENTRY_BYTES));
    const chunk = chunks[chunks.length - 1] as Bytes;
    chunk.set(keyHash, at);
    chunk.set(valueHash, at + HASH_BYTES);
    arrivals.push(this.#count++);
  }

  /**
   * Removes a bucket and returns it sorted; undefined for an empty one. Equal key hashes stay in the order in which they were
   * added.
   */
  *take(bucket: number): Steps<SortedBucket | undefined> {
    const found = this.#buckets[bucket];
    this.#buckets[bucket] = undefined;
    return found && (yield* sorted(found));
  }

  /** Moves a bucket into `builder`, which already has the earlier buckets. */
  *move(bucket: number, builder: TrieBuilder): Steps<SortedBucket | undefined> {
    const moved = yield* this.take(bucket);
    if (moved === undefined) return undefined;
    yield;
    assert(yield* builder.addPacked(moved.entries), 'trie: a key hash came twice');
    return moved;
  }

  /** The trie of all entries. The sorter is empty afterwards. */
  *finish(sha256: (message: Bytes) => Bytes): Steps<Trie<'memory'>> {
    const builder = new TrieBuilder(sha256);
    for (let bucket = 0; bucket < BUCKETS; bucket++) yield* this.move(bucket, builder);
    return builder.finish();
  }
}

function* sorted({ chunks, arrivals }: Bucket): Steps<SortedBucket> {
  const chunkOf = (position: number) => chunks[Math.floor(position / CHUNK_ENTRIES)] as Bytes;
  const count = arrivals.length;
  // Plain numbers sort without a call for each pair. The first byte is equal, and the next three tell nearly all apart.
  const numbers = new Float64Array(count);
  for (let position = 0; position < count; position++) {
    const chunk = chunkOf(position);
    const at = offsetOf(position);
    const bits =
      ((chunk[at + 1] as number) << 16) | ((chunk[at + 2] as number) << 8) | (chunk[at + 3] as number);
    numbers[position] = bits * POSITIONS + position;
  }
  yield;
  numbers.sort();
  const bitsAt = (i: number) => Math.floor((numbers[i] as number) / POSITIONS);
  const positionIn = (number: number) => number - Math.floor(number / POSITIONS) * POSITIONS;
  const byHash = (a: number, b: number) =>
    compareAt(
      chunkOf(positionIn(a)),
      offsetOf(positionIn(a)),
      chunkOf(positionIn(b)),
      offsetOf(positionIn(b)),
    ) || a - b;
  const entries = new Uint8Array(count * ENTRY_BYTES);
  const inOrder = new Uint32Array(count);
  for (let i = 0, alikeEnd = 0; i < count; i++) {
    if (i % STEP_ENTRIES === 0) yield;
    if (i === alikeEnd) {
      while (alikeEnd < count && bitsAt(alikeEnd) === bitsAt(i)) alikeEnd += 1;
      if (alikeEnd > i + 1) numbers.subarray(i, alikeEnd).sort(byHash);
    }
    const position = positionIn(numbers[i] as number);
    entries.set(
      chunkOf(position).subarray(offsetOf(position), offsetOf(position) + ENTRY_BYTES),
      i * ENTRY_BYTES,
    );
    inOrder[i] = arrivals[position] as number;
  }
  return { entries, arrivals: inOrder };
}

function offsetOf(position: number): number {
  return (position % CHUNK_ENTRIES) * ENTRY_BYTES;
}
