/**
 * Applies incremental backups to a restored snapshot, up to a target time (point-in-time recovery).
 *
 * A file has a Merkle root only at its end. So the WAL entries after the target time are applied too, the Merkle root is
 * compared, and then they are undone. This shows that the state at the target time leads to the Merkle root that the cluster had.
 */

import type { Bytes } from '../../base/bytes.ts';
import { isFarFuture } from '../../base/steady-clock.ts';
import type { Key } from '../engine/engine.ts';
import { Divergence, type EncodedRecord, type Head, type Ledger, type LogRecord } from '../ledger/ledger.ts';
import { decodeRecord } from '../ledger/wal/record.ts';
import { INCREMENTAL_NAME, type StateSink } from './archive.ts';

const UNDONE_AT_ONCE_MAX = 64;

export class IncrementalReplay implements StateSink {
  readonly begin: string = INCREMENTAL_NAME;
  readonly #ledger: Ledger;
  readonly #targetTime: number;
  readonly #storedAt: number;
  readonly #isEnd: (record: LogRecord) => boolean;
  /** The head at the target time. Set once the first later WAL entry has been seen. */
  #headAtTarget: Head | undefined;
  /**
   * Whether all WAL entries since the target time are postdated: dated far later than the last backup file. Their timestamps are
   * then meaningless.
   */
  #isPostdated = false;
  readonly #valuesAtTarget = new Map<Key, Bytes | undefined>();

  /**
   * `storedAt` is the time of the last incremental backup. A WAL entry that `isEnd` accepts counts as after the target time,
   * whatever its timestamp.
   */
  constructor(
    ledger: Ledger,
    targetTime: number,
    storedAt: number,
    isEnd: (record: LogRecord) => boolean = () => false,
  ) {
    this.#isEnd = isEnd;
    this.#storedAt = storedAt;
    this.#ledger = ledger;
    this.#targetTime = targetTime;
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
    this.#headAtTarget ??= ledger.head();
    const reading = ledger.begin();
    for (const { key } of decoded.slice(late).flatMap(({ ops }) => ops)) {
      if (!this.#valuesAtTarget.has(key)) this.#valuesAtTarget.set(key, await reading.get(key));
    }
    await ledger.apply(records.slice(late));
  }

  /**
   * Returns the position of the first WAL entry after the target time, or -1. Postdated entries count as before the target time
   * if a later entry is before it.
   */
  #firstLate(records: readonly LogRecord[]): number {
    let late = this.#headAtTarget === undefined ? -1 : 0;
    for (const [at, record] of records.entries()) {
      const { time } = record;
      if (late !== -1 && !this.#isPostdated) break;
      const isEnd = this.#isEnd(record);
      if (isEnd || time > this.#targetTime) {
        this.#isPostdated = !isEnd && isFarFuture(time, this.#storedAt);
        if (late === -1) late = at;
      } else if (late !== -1) {
        late = -1;
        this.#headAtTarget = undefined;
        this.#valuesAtTarget.clear();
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

  /** Rolls the ledger back to the target time. Call it after the last incremental backup. */
  async settle(): Promise<void> {
    if (this.#headAtTarget === undefined) return;
    await this.#ledger.beginRepair();
    const writes: { key: Key; value: Bytes | undefined }[] = [];
    for (const [key, value] of this.#valuesAtTarget) {
      if (writes.push({ key, value }) === UNDONE_AT_ONCE_MAX) await this.#ledger.patch(writes.splice(0));
    }
    await this.#ledger.patch(writes);
    await this.#ledger.settle(this.#headAtTarget);
  }
}
