/**
 * Loads a snapshot into a ledger in repair mode, in which it accepts patches: direct writes without a WAL entry. `settle` ends
 * that mode, and checks the data against the snapshot's Merkle roots.
 *
 * Entries in key order use the ledger's bulk load, which is several times cheaper than patches. WAL entries are buffered until it
 * ends: applying them after the entries gives the same state. The load falls back to patches if too many are buffered, or if the
 * entries come in another order, as in the files of earlier releases.
 */

import type { Entry, Key } from '../engine/engine.ts';
import { compareKeys } from '../engine/key-order.ts';
import type { BulkLoad, EncodedRecord, Following, Head, Reading } from '../ledger/ledger.ts';
import { BEGIN_NAME, type StateSink } from './archive.ts';

const WAITING_BYTES_MAX = 32 * 1024 * 1024;
/** Writes per commit. Small, so that a commit does not delay requests. */
const PATCHED_AT_ONCE_MAX = 64;

export class SnapshotLoader implements StateSink {
  readonly begin: string = BEGIN_NAME;
  readonly #ledger: Reading & Following;
  #bulkLoad: BulkLoad | undefined;
  #last: Key = '';
  readonly #waiting: (readonly EncodedRecord[])[] = [];
  #waitingBytes = 0;

  constructor(ledger: Reading & Following) {
    this.#ledger = ledger;
    this.#bulkLoad = ledger.bulkLoad();
  }

  async entries(entries: readonly Entry[]): Promise<void> {
    const isInOrder = entries.every(
      ({ key }, at) => compareKeys(entries[at - 1]?.key ?? this.#last, key) < 0,
    );
    this.#last = entries.at(-1)?.key ?? this.#last;
    if (this.#bulkLoad !== undefined && isInOrder) return this.#bulkLoad.add(entries);
    await this.#endBulkLoad();
    for (let at = 0; at < entries.length; at += PATCHED_AT_ONCE_MAX) {
      await this.#ledger.patch(entries.slice(at, at + PATCHED_AT_ONCE_MAX));
    }
  }

  async records(records: readonly EncodedRecord[]): Promise<void> {
    if (this.#bulkLoad === undefined) return this.#ledger.patchFromWal(records);
    // Copy the bytes: a view would retain the whole chunk of the file.
    this.#waiting.push(records.map((record) => ({ ...record, bytes: new Uint8Array(record.bytes) })));
    for (const { bytes } of records) this.#waitingBytes += bytes.length;
    if (this.#waitingBytes > WAITING_BYTES_MAX) await this.#endBulkLoad();
  }

  async end(head: Head): Promise<void> {
    await this.#endBulkLoad();
    await this.#ledger.settle(head);
  }

  async #endBulkLoad(): Promise<void> {
    await this.#bulkLoad?.finish(() => undefined);
    this.#bulkLoad = undefined;
    for (const records of this.#waiting.splice(0)) await this.#ledger.patchFromWal(records);
  }
}
