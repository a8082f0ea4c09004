/**
 * A checksum of a set of entries that does not depend on their order. It compares a scan in key order with the Merkle index,
 * which is in hash order, without a lookup for each entry.
 *
 * Each of eight lanes adds up the products of one word of the key hash and one of the value hash. The first factor is made odd,
 * so any other value changes the product, and the product ties a value to its key. The sum finds damage. It is no defense
 * against someone who can write to the storage: a restore compares the Merkle root.
 */
import type { Bytes } from '../../../base/bytes.ts';
import type { Steps } from '../../../base/pace.ts';
import { ENTRY_BYTES, HASH_BYTES, partsOf, type Trie } from './trie.ts';

/** The lanes, then the number of entries. */
export type EntrySum = Int32Array;

const LANES = HASH_BYTES / 4;
/** Each step covers 1/4096 of an index. */
const STEP_DEPTH = 3;

export function emptySum(): EntrySum {
  return new Int32Array(LANES + 1);
}

export function countOf(sum: EntrySum): number {
  return sum[LANES] ?? 0;
}

export function isEmpty(sum: EntrySum): boolean {
  return sum.every((lane) => lane === 0);
}

/** Adds an entry to `sum`, or subtracts it with a `sign` of -1. */
export function addEntry(sum: EntrySum, sign: 1 | -1, keyHash: Bytes, valueHash: Bytes): void {
  addAt(sum, sign, keyHash, 0, valueHash, 0);
}

/** Adds the packed entries of a leaf or a page. */
export function addEntries(sum: EntrySum, entries: Bytes): void {
  for (let at = 0; at < entries.length; at += ENTRY_BYTES)
    addAt(sum, 1, entries, at, entries, at + HASH_BYTES);
}

export function addSum(sum: EntrySum, sign: 1 | -1, other: EntrySum): void {
  for (const [at, lane] of other.entries()) sum[at] = (sum[at] ?? 0) + sign * lane;
}

export function* sumOfTries(tries: readonly Trie[], sha256: (message: Bytes) => Bytes): Steps<EntrySum> {
  const sum = emptySum();
  for (const trie of tries) {
    for (const part of partsOf(trie, STEP_DEPTH, undefined, sha256)) {
      if (part.kind !== 'entries') continue;
      addEntries(sum, part.entries);
      yield;
    }
  }
  return sum;
}

function addAt(
  sum: EntrySum,
  sign: number,
  keys: Bytes,
  keyAt: number,
  values: Bytes,
  valueAt: number,
): void {
  for (let lane = 0; lane < LANES; lane++) {
    const product = Math.imul(wordAt(keys, keyAt + 4 * lane) | 1, wordAt(values, valueAt + 4 * lane));
    sum[lane] = (sum[lane] ?? 0) + Math.imul(sign, product);
  }
  sum[LANES] = countOf(sum) + sign;
}

function wordAt(bytes: Bytes, at: number): number {
  return (
    (bytes[at] ?? 0) |
    ((bytes[at + 1] ?? 0) << 8) |
    ((bytes[at + 2] ?? 0) << 16) |
    ((bytes[at + 3] ?? 0) << 24)
  );
}
