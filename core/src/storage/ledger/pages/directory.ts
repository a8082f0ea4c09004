/**
 * Locates the on-disk pages of one Merkle trie and holds the trie's upper hashes, in flat shared memory. A slot is a prefix of
 * `depth` hex digits of the key hash, and has one page unless it is empty. A directory is immutable once it is in use.
 */
import type { Bytes } from '../../../base/bytes.ts';
import { HASH_BYTES } from '../merkle/trie.ts';

/** The mean number of entries per page is between a sixteenth of this and this. */
const PAGE_ENTRIES_MEAN_MAX = 48;
/** Enough for 800 million entries. */
export const DEPTH_MAX = 6;

export class Directory {
  readonly depth: number;
  readonly slots: number;
  /** All of the arrays below, in the byte order of the machine. */
  readonly bytes: Bytes;
  /** By slot: where its page begins in the file, its length, and the checksum of its entries. */
  readonly offsets: Float64Array;
  readonly lengths: Uint32Array;
  readonly checksums: Uint32Array;
  /** By slot: how many entries the slots before it have. One more element has the count of all. */
  readonly starts: Uint32Array;
  /** The hashes of the trie's nodes down to `depth`, level by level. Zeros where the trie has no node. */
  readonly #hashes: Bytes;

  /** `memory` is that of a directory in another thread. */
  constructor(depth: number, memory?: ArrayBufferLike) {
    const slots = 16 ** depth;
    const buffer = memory ?? new SharedArrayBuffer(20 * slots + 4 + HASH_BYTES * nodesAbove(depth + 1));
    this.depth = depth;
    this.slots = slots;
    this.bytes = new Uint8Array(buffer);
    this.offsets = new Float64Array(buffer, 0, slots);
    this.lengths = new Uint32Array(buffer, 8 * slots, slots);
    this.checksums = new Uint32Array(buffer, 12 * slots, slots);
    this.starts = new Uint32Array(buffer, 16 * slots, slots + 1);
    this.#hashes = new Uint8Array(buffer, 20 * slots + 4);
  }

  /** The depth for `count` entries. It stays `before` unless they have outgrown it, or have become far fewer. */
  static depthFor(count: number, before = 0): number {
    let depth = 0;
    while (depth < DEPTH_MAX && count > PAGE_ENTRIES_MEAN_MAX * 16 ** depth) depth += 1;
    return depth === before - 1 && count > 16 ** before ? before : depth;
  }

  slotOf(keyHash: Bytes, at = 0): number {
    const first =
      ((keyHash[at] as number) << 16) | ((keyHash[at + 1] as number) << 8) | (keyHash[at + 2] as number);
    return first >> (4 * (DEPTH_MAX - this.depth));
  }

  /** How many slots a node at `depth` covers. */
  span(depth: number): number {
    return 1 << (4 * (this.depth - depth));
  }

  /** The number of entries below the node with this prefix of `depth` digits. */
  count(depth: number, prefix: number): number {
    const span = this.span(depth);
    return (this.starts[(prefix + 1) * span] as number) - (this.starts[prefix * span] as number);
  }

  /** The hashes of `count` neighboring nodes, as a view. */
  hashes(depth: number, prefix: number, count = 1): Bytes {
    const at = (nodesAbove(depth) + prefix) * HASH_BYTES;
    return this.#hashes.subarray(at, at + count * HASH_BYTES);
  }
}

function nodesAbove(depth: number): number {
  return ((1 << (4 * depth)) - 1) / 15;
}
