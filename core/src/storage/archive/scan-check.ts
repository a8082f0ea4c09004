/**
 * Checks that the pages of a scan hold exactly the entries of the Merkle index, while commits go on and no lock is held.
 *
 * The sum of some entries is an order-independent checksum of their key and value hashes. The balance starts as the sum of the
 * index. WAL entries keep it up to date for the keys that the scan has not reached, and each page is subtracted. At the end it is
 * zero, or a row is damaged, missing or unknown to the index.
 *
 * A key that was written while its page was read may have either value there. It is left out of the page, since its WAL entry is
 * in the snapshot.
 */

import type { Bytes } from '../../base/bytes.ts';
import type { Env } from '../../base/env.ts';
import { slabUtf8 } from '../../base/slab.ts';
import { DamagedData, type Entry, type Key } from '../engine/engine.ts';
import { compareKeys } from '../engine/key-order.ts';
import type { EncodedRecord } from '../ledger/ledger.ts';
import { addEntry, addSum, countOf, type EntrySum, emptySum, isEmpty } from '../ledger/merkle/entry-sum.ts';
import { decodeRecord } from '../ledger/wal/record.ts';
import { forEachEncoded } from './message.ts';

type Sha256 = (message: Bytes) => Bytes;

/** With fewer entries, hashing them is faster than starting a thread. */
const THREAD_ENTRIES_MIN = 10_000;
/** Maximum number of chunks queued for the thread. */
const WAITING_MAX = 16;

/** Returns the sum of the entries in `piece`, which comes from `encodeMessages`. */
export function sumOfPiece(piece: Bytes, sha256: Sha256): EntrySum {
  const sum = emptySum();
  forEachEncoded(piece, (name, value) => addEntry(sum, 1, sha256(name), sha256(value)));
  return sum;
}

export class ScanCheck {
  readonly #sha256: Sha256;
  readonly #sumOnThread: Env['sumOnThread'];
  readonly #balance = emptySum();
  readonly #entriesAtStart: number;
  readonly #waiting: Promise<EntrySum>[] = [];
  /** The last key of the pages before this one. */
  #after: Key = '';
  /** The keys of this page that were written since the page before. */
  readonly #written = new Set<Key>();
  #entriesScanned = 0;

  constructor(env: Pick<Env, 'crypto' | 'sumOnThread'>, entries: number) {
    this.#sha256 = (message) => env.crypto.sha256(message);
    this.#sumOnThread = entries < THREAD_ENTRIES_MIN ? undefined : env.sumOnThread;
    this.#entriesAtStart = entries;
  }

  get usesThread(): boolean {
    return this.#sumOnThread !== undefined;
  }

  /** The approximate fraction of the scan that is done. */
  get share(): number {
    return Math.min(1, this.#entriesScanned / Math.max(1, this.#entriesAtStart));
  }

  /** Takes each WAL entry up to the index of `page`, before `exact`. The empty page is the last, and covers all further keys. */
  follow(record: EncodedRecord, page: readonly Entry[]): void {
    const last = page.at(-1)?.key;
    for (const { key, value, was } of decodeRecord(record.bytes).ops) {
      if (compareKeys(key, this.#after) <= 0 || this.#written.has(key)) continue;
      const keyHash = this.#sha256(slabUtf8(key));
      if (was !== undefined) addEntry(this.#balance, -1, keyHash, was);
      if (last === undefined || compareKeys(key, last) <= 0) this.#written.add(key);
      else if (value !== undefined) addEntry(this.#balance, 1, keyHash, this.#sha256(value));
    }
  }

  /** Returns the entries of `page` whose value is certain. The caller must encode and subtract all of them. */
  exact(page: readonly Entry[]): readonly Entry[] {
    const exact = this.#written.size === 0 ? page : page.filter(({ key }) => !this.#written.has(key));
    this.#written.clear();
    this.#after = page.at(-1)?.key ?? this.#after;
    this.#entriesScanned += page.length;
    return exact;
  }

  async subtract(piece: Bytes): Promise<void> {
    if (this.#sumOnThread === undefined) return addSum(this.#balance, -1, sumOfPiece(piece, this.#sha256));
    const sum = this.#sumOnThread(piece);
    // A failure is thrown later, where the promise is awaited.
    sum.catch(() => undefined);
    this.#waiting.push(sum);
    await this.#collect(WAITING_MAX);
  }

  /** `indexed` is the sum of the index before the first WAL entry that was followed. Throws DamagedData unless the scan matched it. */
  async finish(indexed: EntrySum): Promise<void> {
    await this.#collect(0);
    addSum(this.#balance, 1, indexed);
    if (isEmpty(this.#balance)) return;
    const missing = countOf(this.#balance);
    const cause =
      missing > 0 ? `${missing} entries of the Merkle tree are missing` : 'it differs from the Merkle tree';
    throw new DamagedData(`the stored data is damaged: ${cause}; sys/replication/merkle-check shows where`);
  }

  async #collect(leftMax: number): Promise<void> {
    for (const sum of this.#waiting.splice(0, this.#waiting.length - leftMax))
      addSum(this.#balance, -1, await sum);
  }
}
