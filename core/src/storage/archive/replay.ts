/**
 * Applies increments to a restored snapshot, up to a moment.
 *
 * A file names the root at its end alone. So the records behind the moment are applied too, the root is compared, and then
 * they are taken back: the state at the moment is one that leads to the root which the cluster had.
 */

import type { Bytes } from '../../base/bytes.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import type { Key, Write } from '../engine/engine.ts';
import { Divergence, type EncodedRecord, type Head, type Ledger } from '../ledger/ledger.ts';
import { decodeRecord } from '../ledger/wal/record.ts';
import { INCREMENT_NAME, type StateSink } from './archive.ts';

const UNDONE_AT_ONCE_MAX = 64;

export class Replay implements StateSink {
  readonly begin: string = INCREMENT_NAME;
  readonly #ledger: Ledger;
  readonly #moment: number;
  readonly #storedAt: number;
  readonly #isEnd: (writes: readonly Write[]) => boolean;
  /** Known from the first record behind the moment on. */
  #headThen: Head | undefined;
  /** Whether all records since are dated after the last file, so that their times say nothing. */
  #isPostdated = false;
  readonly #valuesThen = new Map<Key, Bytes | undefined>();

  /** `storedAt` is the time of the last increment. The record that `isEnd` accepts is behind the moment, whatever its time. */
  constructor(
    ledger: Ledger,
    moment: number,
    storedAt: number,
    isEnd: (writes: readonly Write[]) => boolean = () => false,
  ) {
    this.#isEnd = isEnd;
    this.#storedAt = storedAt;
    this.#ledger = ledger;
    this.#moment = moment;
  }

  async entries(): Promise<void> {
    throw new Divergence('an incremental backup contains a storage entry');
  }

  async records(records: readonly EncodedRecord[]): Promise<void> {
    const ledger = this.#ledger;
    const decoded = records.map(({ bytes }) => decodeRecord(bytes));
    const late = this.#firstLate(decoded);
    if (late === -1) return ledger.apply(records);
    await ledger.apply(records.slice(0, late));
    this.#headThen ??= ledger.head();
    const reading = ledger.begin();
    for (const { key } of decoded.slice(late).flatMap(({ ops }) => ops)) {
      if (!this.#valuesThen.has(key)) this.#valuesThen.set(key, await reading.get(key));
    }
    await ledger.apply(records.slice(late));
  }

  /** Where the records behind the moment begin; -1 if not here. Postdated ones are before it if a later record is. */
  #firstLate(records: readonly { readonly time: number; readonly ops: readonly Write[] }[]): number {
    let late = this.#headThen === undefined ? -1 : 0;
    for (const [at, { time, ops }] of records.entries()) {
      if (late !== -1 && !this.#isPostdated) break;
      const isEnd = this.#isEnd(ops);
      if (isEnd || time > this.#moment) {
        this.#isPostdated = !isEnd && isFarFuture(time, this.#storedAt);
        if (late === -1) late = at;
      } else if (late !== -1) {
        late = -1;
        this.#headThen = undefined;
        this.#valuesThen.clear();
      }
    }
    return late;
  }

  async end(head: Head): Promise<void> {
    const { root, hash } = this.#ledger.head();
    if (root !== head.root || hash !== head.hash)
      throw new Divergence('its WAL entries produce a different Merkle root');
    await this.#ledger.truncateBefore(head.index + 1);
  }

  /** After the last increment: brings the ledger to the moment. */
  async settle(): Promise<void> {
    if (this.#headThen === undefined) return;
    await this.#ledger.beginRepair();
    const writes: { key: Key; value: Bytes | undefined }[] = [];
    for (const [key, value] of this.#valuesThen) {
      if (writes.push({ key, value }) === UNDONE_AT_ONCE_MAX) await this.#ledger.patch(writes.splice(0));
    }
    await this.#ledger.patch(writes);
    await this.#ledger.settle(this.#headThen);
  }
}
