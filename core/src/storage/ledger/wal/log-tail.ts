/** The newest WAL entries in memory, so that secondaries with little lag cost no reads of the engine. */
import { EMPTY } from '../../../base/bytes.ts';
import type { EncodedRecord } from '../ledger.ts';

/** A placeholder for a dropped WAL entry, which may be megabytes. */
const DROPPED: EncodedRecord = { index: 0, hash: '', bytes: EMPTY };

export class LogTail {
  readonly #bytesMax: number;
  #records: EncodedRecord[] = [];
  /** Elements before this offset are dropped. The array is compacted periodically. */
  #start = 0;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Adds the WAL entry that follows the last one. */
  push(record: EncodedRecord): void {
    this.#records.push(record);
    this.#bytes += record.bytes.length;
    while (this.#bytes > this.#bytesMax && this.#start < this.#records.length) {
      this.#bytes -= this.#records[this.#start]?.bytes.length ?? 0;
      this.#records[this.#start] = DROPPED;
      this.#start += 1;
    }
    if (this.#start > 1024 && 2 * this.#start > this.#records.length) {
      this.#records = this.#records.slice(this.#start);
      this.#start = 0;
    }
  }

  clear(): void {
    this.#records = [];
    this.#start = 0;
    this.#bytes = 0;
  }

  all(): readonly EncodedRecord[] {
    return this.#records.slice(this.#start);
  }

  /** WAL entries from `index` on, up to `bytesMax` and at least one; undefined when `index` is not in the tail. */
  from(index: number, bytesMax: number): readonly EncodedRecord[] | undefined {
    const first = this.#records[this.#start];
    if (first === undefined || index < first.index) return undefined;
    const found: EncodedRecord[] = [];
    let bytes = 0;
    for (let at = this.#start + index - first.index; at < this.#records.length; at++) {
      const record = this.#records[at] as EncodedRecord;
      if (found.length > 0 && bytes + record.bytes.length > bytesMax) break;
      found.push(record);
      bytes += record.bytes.length;
    }
    return found;
  }
}
