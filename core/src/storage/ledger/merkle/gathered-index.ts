/**
 * Collects the entries of one key class (`shared/` or `local/`) in key order, and builds a Merkle index from them. A bucket holds
 * the entries with the same first byte of the key hash. An `arrival` is the sequence number with which an entry was added.
 */
import { type Bytes, concat } from '../../../base/bytes.ts';
import { type Pace, runPaced, type Steps } from '../../../base/pace.ts';
import { slabConcat, slabUtf8 } from '../../../base/slab.ts';
import type { Key } from '../../engine/engine.ts';
import type { PagedClass } from '../pages/page-writer.ts';
import type { PagedIndex } from '../pages/paged-index.ts';
import type { ReplicatedClass } from './classes.ts';
import { BUCKETS, ENTRY_BYTES, type Trie, TrieBuilder } from './trie.ts';
import { type SortedBucket, TrieSorter } from './trie-sorter.ts';

type Sha256 = (message: Bytes) => Bytes;

export type GatheredClasses = Readonly<Record<ReplicatedClass, GatheredIndex>>;

const BLOCK_KEYS = 256;

/** The common prefix, then the rest of each key. `ends` has the end offset of each of these parts. */
type Block = { readonly bytes: Bytes; readonly ends: Uint32Array };

/** A compact list of millions of sorted keys, addressed by number. Neighboring keys share a prefix, which each block stores once. */
class KeyList {
  readonly #blocks: Block[] = [];
  #newest: Bytes[] = [];

  push(key: Bytes): void {
    if (this.#newest.push(key) < BLOCK_KEYS) return;
    this.#blocks.push(blockOf(this.#newest));
    this.#newest = [];
  }

  at(number: number): Bytes {
    const block = this.#blocks[Math.floor(number / BLOCK_KEYS)];
    const position = number % BLOCK_KEYS;
    if (block === undefined) return this.#newest[position] as Bytes;
    const { bytes, ends } = block;
    return slabConcat(bytes.subarray(0, ends[0]), bytes.subarray(ends[position], ends[position + 1]));
  }
}

function blockOf(keys: readonly Bytes[]): Block {
  const first = keys[0] as Bytes;
  const last = keys.at(-1) as Bytes;
  let common = 0;
  while (common < first.length && first[common] === last[common]) common += 1;
  const parts = [first.subarray(0, common), ...keys.map((key) => key.subarray(common))];
  let end = 0;
  const ends = Uint32Array.from(parts, ({ length }) => {
    end += length;
    return end;
  });
  return { bytes: concat(...parts), ends };
}

export class GatheredIndex {
  readonly #sha256: Sha256;
  readonly #keys = new KeyList();
  readonly #sorter = new TrieSorter();
  readonly #builder: TrieBuilder;
  /** For each bucket that is already in the trie: the numbers of its keys. */
  readonly #arrivals: Uint32Array[] = [];
  #trie: Trie<'memory'> | undefined;

  constructor(sha256: Sha256) {
    this.#sha256 = sha256;
    this.#builder = new TrieBuilder(sha256);
  }

  add(key: Key, value: Bytes): void {
    const keyBytes = slabUtf8(key);
    this.#keys.push(keyBytes);
    this.#sorter.add(this.#sha256(keyBytes), this.#sha256(value));
  }

  /** Moves a bucket into the trie, and returns its entries. Buckets must be moved in order. */
  *move(bucket: number): Steps<SortedBucket | undefined> {
    const sorted = yield* this.#sorter.move(bucket, this.#builder);
    if (sorted !== undefined) this.#arrivals.push(sorted.arrivals);
    return sorted;
  }

  keyAt(arrival: number): Bytes {
    return this.#keys.at(arrival);
  }

  /** Builds the trie. No entry can be added afterwards. */
  async trie(pace: Pace): Promise<Trie<'memory'>> {
    for (let bucket = 0; this.#trie === undefined && bucket < BUCKETS; bucket++)
      await runPaced(this.move(bucket), pace);
    this.#trie ??= this.#builder.finish();
    return this.#trie;
  }

  /** Builds the trie, and writes it to a new page file of `index`. */
  async pages(index: PagedIndex, keyClass: ReplicatedClass, pace: Pace): Promise<PagedClass> {
    const trie = await this.trie(pace);
    const keys = this.#keysInHashOrder();
    return index.build(keyClass, trie, pace, async ({ length }) =>
      Array.from({ length: length / ENTRY_BYTES }, () => keys.next().value as Bytes),
    );
  }

  *#keysInHashOrder(): Generator<Bytes> {
    for (const arrivals of this.#arrivals) for (const arrival of arrivals) yield this.#keys.at(arrival);
  }
}
